package main

const (
	conformance = "app/internal/e2e/conformance"
	gitea       = "app/internal/e2e/gitea"
	histories   = "app/internal/e2e/histories"
	pipelines   = "app/internal/e2e/pipelines"
	scenarios   = "app/internal/e2e/scenarios"
	soundness   = "app/internal/e2e/soundness"
)

// These lists hold patterns of package directories.
var (
	// integration packages start git, Terraform or a server in most tests, so make test leaves them out.
	integration = []string{"app", "app/cli", "app/usecase", "app/internal/e2e/*", "cmd/chant", "engine/drivers/terraform"}
	// unraced packages spend their time in other processes. The race detector takes all others that start goroutines.
	unraced = []string{"app/demo", "app/internal/dev/testrun"}
	// hosts run whole under the race detector in the soak.
	hosts = []string{"app", "app/cli", "app/usecase", scenarios}
	// matrices repeat their cases on more hosts and forges in the soak.
	matrices = []string{conformance, gitea, scenarios, soundness}
	// approvals have the rules of approvals and the executor.
	approvals = []string{"app/usecase", scenarios, "engine/cover", "engine/gate"}
	judge     = []string{histories}
	mutants   = []string{"app/internal/dev/mutants"}
	driver    = []string{"engine/drivers/terraform"}
)

// levels assign the integration tests. One that no list names runs in make e2e, and so in CI.
type levels struct {
	// maxTests caps the tests and scripts in CI, and maxSmoke the names in smoke.
	maxTests, maxSmoke int
	// maxCases caps the cases in CI of the packages whose tests are large tables.
	maxCases map[string]int
	// smoke runs in make quick too. It may need only the programs of make test.
	smoke tests
	// kept must stay in CI. A case in smoke or kept stays even if its test has moved.
	kept tests
	// moved runs in make soak-matrix instead of CI.
	moved tests
	// raced runs under the race detector in CI.
	raced tests
	// tofu is repeated with OpenTofu in CI, because it behaves differently there.
	tofu tests
	// subjects say what to run after a change at or below a path. The longest path decides.
	subjects map[string]subject
	// approving has the paths of approvals and the executor, which also call for make histories.
	approving []string
}

// The caps hold CI within its time. To add a test beyond one, move another.
var declared = levels{
	maxTests: 580,
	maxSmoke: 32,
	maxCases: map[string]int{"app/usecase": 400, conformance: 160, scenarios: 70},

	smoke: tests{
		"app": {
			"TestAnApprovedMergeAppliesWhenItIsGreen",
			"TestEveryCommentGetsOneVisibleOutcome",
			"TestAllThatIsMissingIsSaidBeforeTheServerStarts",
		},
		"app/cli": {
			"TestEachEndHasItsExitCode",
			"TestAMistakeInTheConfigurationNamesItsKeys",
			"TestCommentJobOnAnOpenPullRequest",
		},
		"app/internal/dev/mutants": {
			"TestEveryMutantHasItsLine",
			"TestEveryMutantNamesTestsOfItsLane",
		},
		conformance: {
			"TestConformance/github/cases/a_squashed_commit_is_joined_with_its_pull_request",
			"TestConformance/gitlab/cases/a_squashed_commit_is_joined_with_its_pull_request",
			"TestConformance/forgejo/cases/a_squashed_commit_is_joined_with_its_pull_request",
		},
		histories: {
			"TestAServerHistory",
		},
		scenarios: {
			"TestScenarios/commands_on_an_open_pull_request",
		},
		soundness: {
			"TestAKilledServerEndsWhereOneThatLivedEnds/loop_1",
		},
		"cmd/chant": {
			"TestScripts/loop",
			"TestScripts/released",
			"TestReleasedDatabaseOpensWhole",
			"TestReleasedRecordsAreReadWhole",
			"TestReleasedSurfaceStillExists",
			// Messages and help.
			"TestAbsentMessagesAreExpectedElsewhere",
			"TestHelpGroupsEveryCommand",
			"TestReferencePagesAreCurrent",
			"TestPipelinesMatchGoldenFiles",
			"TestScripts/doctor",
			"TestScripts/init",
			"TestScripts/refusals",
			"TestScripts/settings",
			"TestScripts/workspace_check",
		},
		"engine/drivers/terraform": {
			"TestPlanApplyAndReadBack",
			"TestErrorsNameTheRootAndWhatToDo",
		},
	},

	kept: tests{
		"app/cli": {
			// Step kinds. Each also has tests in make test.
			"TestANewKindRunsThroughEveryCommand",
			"TestARMAndGCPDeployWithoutAPullRequest",
			"TestStacksThatImportAreOrderedPreviewedAndGuarded",
			"TestHooksRunBeforeTerragrunt",
		},
		"app/httpd": {
			"TestABrowserFollowsARunToItsEnd",
		},
		conformance: {
			"TestConformance/github",
			"TestExecutionInCI/github",
			"TestTwoHostsOfOneKindAreKeptApart/github",
			"TestConformance/gitlab/cases/a_child_pipeline_counts,_and_the_green_tag_starts_no_pipeline",
			"TestConformance/gitlab/cases/a_fast-forward_merge_train_is_matched_with_its_merge_request",
			"TestConformance/gitlab/cases/a_reaction_to_an_unread_command_is_not_an_edit",
			"TestConformance/gitlab/cases/an_edited_comment_does_not_approve",
			"TestConformance/gitlab/cases/blockMerge_follows_the_head_pipeline",
			"TestConformance/gitlab/cases/the_approve_button_approves_only_the_environments_that_allow_it",
			"TestConformance/gitlab/cases/the_approve_button_counts_neither_for_a_later_push_nor_once_withdrawn",
			"TestConformance/gitlab/cases/the_approve_button_does_not_choose_between_two_plans_of_one_commit",
			"TestConformance/gitlab/cases/the_approve_button_is_refused_after_a_later_revoke_or_a_lost_history",
			"TestConformance/gitlab/cases/where_there_are_no_approvals,_no_review_rule_is_met",
			"TestConformance/forgejo/cases/an_edited_comment_does_not_approve",
			"TestConformance/forgejo/cases/the_approve_button_counts_neither_for_a_later_push_nor_once_withdrawn",
		},
		gitea: {
			"TestAnApprovedMergeAppliesWhenItIsGreen",
			"TestAPlanIsReadAndApprovedOnThePages",
			"TestOneNoteFollowsAChangeToProduction",
		},
		histories: {
			"TestHistoriesThatFoundFaults/late_push",
			"TestHistoriesThatFoundFaults/own_change_in_another_pull_request",
			"TestHistoriesThatFoundFaults/replacement_applied_as_destroy",
			// With TestAServerHistory, six server histories.
			"TestStoredServerHistories/branch-rewritten",
			"TestStoredServerHistories/environment-renamed",
			"TestStoredServerHistories/fast-forward-after-update",
			"TestStoredServerHistories/guard-empty-plan-approved",
			"TestStoredServerHistories/late-revoke",
		},
		pipelines: {
			"TestGitHubWaves",
		},
		soundness: {
			"TestAGroupWhoseServerIsKilledEndsOnce/between_the_states",
			// PostgreSQL. The other tests of the server use SQLite.
			"TestAnotherReplicaFinishesTheApplyOfOneThatStops",
			"TestASharedPlanEqualsThatOfOneMachine",
			"TestEachPoolRunsOnlyItsOwnJobs",
		},
		"app/internal/kinds/cfn": {
			"TestAnArtifactAndAStackReachMoto",
		},
		"app/internal/kinds/kubectl": {
			"TestCluster/conformance",
		},
		"app/usecase": {
			"TestEveryGuardOnEveryPath",
			"TestEveryKindOfGateOpensAfterInit",
		},
		"engine/drivers/terraform": {
			"TestTheProxyChangesNoPlanOfRealProviders",
		},
	},

	moved: tests{
		".": {
			"TestLibraryBuildsForWebAssembly",
		},
		"app": {
			"TestAHotfixIsApprovedWithAReasonOnItsPage",
			"TestAMatchIsServedWhileItHasADeclaration",
			"TestLinesOfTheLogNameWhatTheyConcern",
			"TestTheFirstPageSaysWhatTheSweepMayNotRead",
			"TestAnEarlyReviewerIsToldToApproveAgain",
			"TestPlanTimeoutNamesItsSetting",
			"TestTheGateOfOneRootShowsWhoHasApproved",
			"TestADeliveryWorkedOffAgainDoesNothingTwice",
			"TestALedgerThatWentBackIsSaidEverywhereUntilItIsAccepted",
			"TestAPlanThatFailsForAMomentIsNotRecordedAsFailed",
			"TestAProviderThatFailsHalfWayIsAFailedRun",
			"TestAValueKnownOnlyAfterTheApplyTakesItsReaderARound",
			"TestAWorkspaceOfMembersHasNoRootProject",
			"TestAnApplyThatIsUnderWayWhenTheServerStopsIsNotBrokenOff",
			"TestAnInterruptedDriftCorrectionResumesWhenAsked",
			"TestAnOutputThatMovesWithEveryApplyTakesOneRound",
			"TestTheChangesOfACommitThatWaitsStayPartOfTheNext",
			"TestApplyCancelledWhilePlanningIsNotRetried",
			"TestAPlanIsShownAfterTheClonesAreLost",
			"TestAMergeIntoABranchThatWasDeletedIsLeftAlone",
			"TestAMergeThatDoesNotPlanIsShownAndDelaysNoRecord",
			"TestSlackAndPagesNameThePullRequestsOfEachRoot",
		},
		"app/cli": {
			"TestAMoveToConfigConnectorDeletesNothing",
			"TestAPreviewedStepResumesUnderTheFirstApproval",
			"TestARMAndGCPHolesWaitForTheirRounds",
			"TestAUnitOnMocksIsProvisionalAndNeedsARound",
			"TestAnOpKeepsAComponentsGateAndNeverLeavesAStaleReader",
			"TestStacksSplitATerraformGroup",
			"TestStacksThatReadASecretNeedNoRound",
			"TestUnitsInPromoteAndFanOut",
			"TestUnitsOfAStackSeeAClone",
		},
		"app/demo": {
			"TestTheComposedDemoPrintsWhatTheManualQuotes",
		},
		"app/internal/e2e/chart": {
			"TestChart",
		},
		"app/internal/install/exercise": {
			"TestExerciseAfterAnInterruptOnGitLab",
			"TestExerciseCanBeRepeatedOnGitHub",
			"TestExerciseLeavesOtherRepositoriesAlone",
			"TestExerciseNamesWhatStopsIt",
		},
		conformance: {
			"TestConformance",
			"TestExecutionInCI",
			"TestTwoHostsOfOneKindAreKeptApart",
		},
		gitea: {
			"TestADenialAWaiverAndTwoTeams",
			"TestADenialIsWaivedAndARootFrozenOnThePages",
			"TestARepositoryIsRenamedBetweenMergeAndGreen",
			"TestASweepFindsWhatNoDeliveryTold",
			"TestAWSEstate",
			"TestAnApplyIsCancelledAndRetriedOnThePages",
			"TestDoctorExercisesAScratchRepository",
			"TestDriftIsCorrectedOnThePages",
			"TestFromTheArchiveToAnApplyInTenActions",
			"TestOnboardingTakesSixActionsAndThenThree",
			"TestOneReviewTakesAnOutputThroughTwoReaders",
			"TestOnlyTeamsThatReadCodeSeeThePages",
			"TestOnlyTeamsThatWriteCodeApprove",
			"TestPollingAppliesTwoMergesTogether",
			"TestTheFirstScreenOfALargeNoteShowsDestroysAndGroups",
		},
		histories: {
			"TestAHistoryWithOwnersAndDenials",
			"TestHistoriesThatFoundFaults",
			"TestStoredServerHistories",
		},
		pipelines: {
			"TestForgejoSingleApply",
			"TestGitHubWithRulesets",
			"TestGitLabWaves",
		},
		scenarios: {
			"TestAHigherOrderWaitsForALowerOne",
			"TestANoteDropsARevokedHalf",
			"TestNotesCountApprovalsOfEarlierPlans",
			// CI plays these on the server.
			"TestAFailedVerifyStaysDue/job",
			"TestAHotfixByComment/job",
			"TestALostLineIsRefusedAfterARevocation",
			"TestAPullRequestSaysThatItsRootIsLeftOut/job",
			"TestAnApplyCommentStaysWithItsPullRequest/job",
			"TestAnApplyCommentStaysWithItsPullRequest/poller",
			"TestPeopleAreToldOnce/job",
			"TestRepairComments/poller",
			"TestRules/a_later_merge_does_not_stand_in_for_a_file_owner/job",
			"TestRules/a_merge_approves_only_what_its_note_showed/job",
			"TestRules/a_waiver_outlasts_an_unapproved_merge/job",
			"TestScenarios/a_denial_and_a_pull_request_that_inherits_it/job",
			"TestScenarios/a_failed_apply_waits_for_a_person/poller",
			"TestScenarios/a_failure_of_another's_root_in_a_whole_apply/poller",
			"TestScenarios/a_hotfix_below_a_frozen_root/job",
			"TestScenarios/a_revert_before_the_apply/poller",
			// Long variants of scenarios that CI plays.
			"TestAReplacementWithOneApprover",
			"TestEnvironmentsChange/a_renamed_environment_takes_over_what_has_not_applied",
			"TestEnvironmentsChange/a_reused_name_keeps_its_last_rules",
			"TestEnvironmentsChange/an_added_environment_plans_roots_that_are_older_than_it",
			"TestEnvironmentsChange/an_environment_is_deleted_while_a_merge_waits,_and_restored",
			"TestEnvironmentsChange/an_environment_that_gets_its_name_back_keeps_its_rules",
			"TestEnvironmentsChange/an_environment_without_a_second_person_is_added_with_an_approval",
			"TestEnvironmentsChange/applyOnMerge_is_turned_on_after_a_trial",
			"TestEnvironmentsChange/the_first_declared_environment_replaces_the_default_one",
			"TestFastForwardAfterAnUpdate/the_applied_commit_becomes_a_second_parent/server",
			"TestMergesSayWhatTheyWaitFor/the_declared_branch_is_renamed",
			"TestRepairsWithTerraform",
			"TestRewrittenHistory/an_amended_commit_needs_one_approval_even_for_an_empty_plan",
			"TestRewrittenHistory/an_open_pull_request_brings_a_replaced_merge_back",
			"TestRules/a_file_owner_approves_only_the_merge_that_changed_it",
			"TestRules/a_waiver_outlasts_other_roots_and_commits",
			"TestRules/an_owner_who_approves_after_the_merge_is_named",
			"TestRules/rules_removed_by_a_direct_push",
		},
		soundness: {
			"TestABranchPushedOverWhatWasAppliedSaysWhyItWaits",
			"TestACancelSparesTheApplyOfAnotherPullRequest",
			"TestAChainOfReadsTakesOneRoundALink",
			"TestAReaderOfARevokedRoundWaits",
			"TestARevokedOutputStopsItsReaders",
			"TestAnAuthorDoesNotApproveTheReadersOfTheirOutput",
			"TestAnOutputAndAnEarlierApprovalOfItsReaderAddUp",
			"TestAReaderThatFailsOnANewOutputGetsARound",
			"TestAReaderWaitsForAValueThatWasApprovedWithoutIt",
			"TestAnOutputAndALaterChangeOfItsReaderAddUp",
			"TestReadersAfterAnUnknownOutputShareOneRound",
			"TestUnitsAndGroupsSupplyTheirPlannedOutputs",
			"TestStatusesThatCannotBeSetStopNothing",
			"TestAChangeOfWhatIsReadIsApprovedOnce",
			"TestAClosedPullRequestAppliesNothingAndEndsNothingOfAnother",
			"TestACommitThatGoesGreenDuringAnApplyFollowsIt",
			"TestAFailedMemberBlocksOnlyWhatDependsOnIt",
			"TestAFailedMemberLeavesTheRestOfTheNextWave",
			"TestAFailureIsRetriedBesideASlowRootOfItsRun",
			"TestAFaultyForgeDelaysAndDoublesNothing",
			"TestAGroupOfARoundWhoseServerIsKilledEndsOnce",
			"TestAGroupWaitsForTheReplicaThatWasKilled",
			"TestAGroupWhoseMachineIsGoneIsUnlockedByAnAdministrator",
			"TestAGroupWhoseServerIsKilledEndsOnce",
			"TestAJournalNobodyWorksOnIsEndedByTheNextApply",
			"TestAJournalWithoutItsKeyWaits",
			"TestAKilledServerAsksRefusesAndCountsOnce",
			"TestAKilledServerEndsWhereOneThatLivedEnds",
			"TestAMainApprovalRevokedBetweenGatedWavesStopsTheLaterOnes",
			"TestAMovedInputHoldsAWholeGroupBack",
			"TestANewerCommitLeavesAloneWhatALostStepReads",
			"TestAPullRequestIsToldOfAnApplyThatWasKilledAtItsEnd",
			"TestAPullRequestOfUnitsAppliesNoMock",
			"TestAPullRequestThatUndoesAResetKeepsItsOwnChanges",
			"TestTheOpenerOfARestoredMergeCannotApproveIt",
			"TestAQueuedRootStartsWhenItsOwnApplyEnds",
			"TestARecordOfOpenGroupsThatIsBrokenIsNamed",
			"TestARestoredDatabaseCatchesUpWithTheLedger",
			"TestARestoredDatabaseDoesNotRepeatAnOldConfirmation",
			"TestARoundIsOpenedByWhoMayWhenItApplies",
			"TestARoundThatIsRevokedWhileItRunsStopsAndAsksAgain",
			"TestARoundThatWasAskedIsAskedWithoutADatabase",
			"TestARunTakenOverBetweenWavesStartsNoMoreOfItsPlan",
			"TestASecretThatIsReadIsShownNowhere",
			"TestAServerKilledBetweenPassesCarriesTheNextOneOn",
			"TestAStateThatOnlyAnotherMachineHasIsNotMadeAgain",
			"TestAStepOnALostMachineWaitsForAPerson",
			"TestAStoppingServerRecordsAnApplyWhoseLastStepEnds",
			"TestAWaveIsNotOpenedByWhoALaterMergeTookOffTheList",
			"TestAnApplyOutlastsAServerThatWasToldToStop",
			"TestAnApplyThatFailedIsCarriedOnUnderTheApprovalItHad",
			"TestAnApplyThatNobodySawSucceedIsAnnounced",
			"TestAnApprovalThatFallsBetweenWavesStopsTheNext",
			"TestAnotherReplicaStopsOnlyTheStepThatWasLost",
			"TestEachComponentGateIsApprovedByItsOwnComment",
			"TestKillsAtRandomRequestsChangeNothing",
			"TestNoApprovalOfAHoleCoversWhatItComesTo",
			"TestTheMixedExampleNeedsARoundOnlyForItsHole",
			"TestTheSweepCatchesUpWhenEveryDeliveryIsLost",
			"TestTwoAppliesSurviveAKilledServer",
			"TestTwoReplicasLoseNothingWhenOneIsKilledAndTheirDatabaseStops",
			"TestUnderAWaveGateNoGroupIsApplied",
			"TestUnrelatedRootsPassASlowApply",
			"TestWhatAGroupLeftIsASmallerGroup",
			"TestWhatIsLeftOfAHeldGroupIsPlannedByItself",
			"TestWhatNoBackendTookIsNotMadeAgain",
		},
		"app/internal/kinds/kubectl": {
			"TestCluster/application",
			"TestCluster/delete_races",
			"TestCluster/expiring_job",
			"TestCluster/first_rollout",
			"TestCluster/limited_rights",
			"TestCluster/ownership",
			"TestCluster/takeover",
		},
		"app/usecase": {
			"TestAGateApprovesTheMergesInItsPlan",
			"TestAQuorumAddsUpAcrossPlans",
			"TestAFollowUpNeedsNoSecondApproval",
			"TestALeftOutStateStaysInItsEnvironment",
			"TestARequestedCorrection",
			"TestPeopleAreCountedMergeByMerge",
			"TestTheAuditListsFailedReleasesAndRepairs",
			"TestARevertCancelsAMergeForItsAuthors",
			"TestAGateOpensAlthoughAComputedValueMoves",
			"TestAnApprovalAndAConflict",
			"TestTheAuditTracesARefreshedReplacement",
			"TestDevDropsASharedFileOnlyForTheRootsThatItTries",
			"TestDevRevertsOneOfTwoRoots",
			"TestHalvesOfAHotfixAddUp",
			"TestRootRules/a_new_item_or_var_file_of_an_older_directory_is_a_new_root",
			"TestRootRules/removed_roots_go_last,_in_reverse_order",
			"TestTheLedgerHasEachOutcomeOfAFailedApply",
			// Variants of rules that the guard table, a scenario or another test checks in CI.
			"TestACheckIsRenamedWithItsComponent",
			"TestAChangeThatTheEarlierEnvironmentNeverApplied",
			"TestAComponentGateNeedsItsOwnApprovalAfterTheMerge",
			"TestADisabledComponentIsNamed",
			"TestAFanOutNamesUnreviewedCodeBeforeAnyApproval",
			"TestAFreezeStopsAWholeCommit",
			"TestAGreenGateReplacesARevokedApprovalOfTheFirstWave",
			"TestAHotfixGoesAheadOfEarlierEnvironments",
			"TestAMergeIsRevokedDuringADeployment",
			"TestAPullRequestNamesTheOwnersThatAnEarlierMergeLacks",
			"TestARetryBehindAComponentGatePassesTheAudit",
			"TestARevertStopsAWholeApply",
			"TestARevocationOutweighsEarlierApprovals",
			"TestARunResumesWhenItsGuardsOpen",
			"TestAUsedApprovalDoesNotTakeThePlaceOfARetry",
			"TestAnApplyNamesTheChangesThatALeftOutRootMisses",
			"TestAnEnvironmentWaitsForTheEarlierOne",
			"TestApproveWithoutReport",
			"TestFinishedWavesKeepTheirRows",
			"TestFirstRecordingLosesNoMerge",
			"TestJobsReadComments",
			"TestProdWaitsForARenamedCheck",
			"TestReplacements",
			"TestRevertsDuringARun",
			"TestRulesThatChangeDuringARun",
			"TestSettingsThatAnEarlierEnvironmentDrops",
			// CI plays these by root.
			"TestTheAuditListsUnfinishedRuns/a_missing_approval_is_a_gap_as_a_whole",
			"TestTheAuditListsUnfinishedRuns/a_revocation_after_the_run_is_no_gap_as_a_whole",
			"TestTheAuditListsUnfinishedRuns/a_run_without_an_end_may_have_changed_something_as_a_whole",
			"TestTheAuditListsUnfinishedRuns/an_approved_update_does_not_cover_a_destroy_as_a_whole",
			"TestWhatEarlierEnvironmentsHoldUp/a_rollback_in_dev_needs_an_approval_that_says_so_by_environment",
			"TestAPullRequestThatRepeatsAnUnapprovedEdit/and_its_other_edits_by_environment",
			"TestAPullRequestThatRepeatsAnUnapprovedEdit/but_not_a_later_edit_by_environment",
			"TestAPullRequestThatRepeatsAnUnapprovedEdit/its_approval_covers_the_edit_by_environment",
			"TestAPullRequestThatRepeatsAnUnapprovedEdit/without_an_approval_it_changes_nothing_by_environment",
			"TestPlansWithTheApplyCredentials/a_covered_plan_applies_by_environment",
			"TestPlansWithTheApplyCredentials/a_round_does_not_cover_a_third_plan_by_environment",
			"TestPlansWithTheApplyCredentials/another_plan_waits_at_a_round_by_environment",
			"TestPlansWithTheApplyCredentials/each_root_of_a_chain_needs_one_round,_on_a_server_by_environment",
			"TestRemovals/a_dependent_is_destroyed_first_by_environment",
			"TestRemovals/a_destroy_that_cannot_be_planned_can_be_abandoned_by_environment",
			"TestRemovals/a_disabled_root_is_not_destroyed_by_environment",
			"TestRemovals/a_failed_first_apply_is_destroyed,_even_after_a_failed_destroy_by_environment",
			"TestRemovals/a_finished_destroy_need_not_plan_again_by_environment",
			"TestRemovals/a_move_that_has_not_applied_by_environment",
			"TestRemovals/a_protection_that_has_not_applied_by_environment",
			"TestRemovals/a_rebase_merge_keeps_the_approval_of_its_removal_by_environment",
			"TestRemovals/a_removed_root_goes_before_the_changes_of_what_it_needed_by_environment",
			"TestRemovals/a_removed_workspace_member_is_named_by_environment",
			"TestRemovals/a_reverted_removal_does_not_approve_the_next_by_environment",
			"TestRemovals/a_root_that_deployed_code_reads_goes_after_that_reader's_change_by_environment",
			"TestRemovals/a_root_that_is_still_read_by_environment",
			"TestRemovals/a_root_that_never_applied_is_not_destroyed_by_environment",
			"TestRemovals/a_state_that_is_gone_without_a_commit_by_environment",
			"TestRemovals/abandoned_by_environment",
			"TestRemovals/abandoned_under_a_name_that_has_not_applied_by_environment",
			"TestRemovals/an_approved_removal_destroys_once_by_environment",
			"TestRemovals/an_unapproved_removal_waits_by_environment",
			"TestRemovals/another_pull_request_does_not_approve_the_removal_by_environment",
			"TestRemovals/deleting_the_abandon_entry_destroys_nothing_by_environment",
			"TestRemovals/its_environment_is_removed_too_by_environment",
			"TestRemovals/the_component's_gate_guards_the_destroy_by_environment",
			"TestRemovals/the_destroy_uses_the_applied_code_by_environment",
			"TestRemovals/what_a_new_root_manages_is_not_destroyed_by_environment",
			"TestRemovals/what_an_earlier_apply_imported_is_not_destroyed_by_environment",
		},
		"cmd/chant": {
			"TestKubernetesInThePullRequestLoop",
			"TestScripts/drift",
			"TestScripts/drift_by_root",
			"TestScripts/env_move",
			"TestScripts/fan_out_gates",
			"TestScripts/fan_out_group",
			"TestScripts/fan_out_member",
			"TestScripts/group_gone",
			"TestScripts/group_killed",
			"TestScripts/group_open",
			"TestScripts/kept",
			"TestScripts/moved_merges",
			"TestScripts/pr_env",
			"TestScripts/promote",
			"TestScripts/promote_gates",
			"TestScripts/promote_group",
			"TestScripts/promote_killed",
			"TestScripts/promote_resume",
			"TestScripts/remote_state",
			"TestScripts/resume_first",
			"TestScripts/resume_merges",
			"TestScripts/resume_round",
			"TestScripts/signed_rounds",
			"TestScripts/two_roots",
			"TestScripts/unrecorded",
			"TestScripts/verify",
			"TestScripts/wave_gate",
			"TestScripts/wave_jobs",
		},
		"engine/drivers/terraform": {
			"TestAPlanSaysWhichOutputsItMoves",
			"TestOnlyAReplacementHasComputedValues",
			"TestALostSupervisorLeavesWhatHadCompleted",
			"TestTheStateShowsMovesImportsAndForgets",
			"TestABackendWithANamedProfile",
			"TestAGroupDestroysWhatARootNoLongerHas",
			"TestAGroupIsAppliedBehindEveryWall",
			"TestAGroupOfRootsThatWereAppliedAloneChangesOnlyWhatChanged",
			"TestAGroupUsesEachMembersOwnProviders",
			"TestAGroupWarnsTheMemberThatNamesThePlanIdentity",
			"TestAGroupsApplyOutlivesAKilledServer",
			"TestAGroupsApplyThatIsKilledAtAnyStepIsEndedByTheNextServer",
			"TestAGroupsStatesInProvenBackends",
			"TestANewRootPlansWithReadOnlyCredentials",
			"TestAReplacementThatFailedHalfWayLeavesACreation",
			"TestASecondAccountHasARoleForEachPhase",
			"TestAUnitAppliesInAFreshCheckoutWithHooksAndProviders",
			"TestAUnitWithAGitSourceAndS3",
			"TestCancelledGroupApplyStoresStatesAndReleasesLocks",
			"TestGroupsOnS3",
			"TestNewWorkspacesArePlannedWithoutWriting",
			"TestOpenTofuTakesOverAStateOnlyWhenAsked",
			"TestTextPlanOfAProviderThatOnlyTheStateNeeds",
			"TestTheProxyChangesNoPlanOfAGroup",
			"TestTheProxyChangesNoPlanOfAUnit",
			"TestTheProxyStartsProvidersOnlyWhenNeeded",
		},
		"forges/forgetest": {
			"TestAnswersFollowGitHubsDocument",
		},
	},

	raced: tests{
		scenarios: {
			"TestScenarios/an_unapproved_merge_beside_an_approved_one",
			"TestScenarios/commands_on_an_open_pull_request",
			"TestScenarios/one_Approve_on_a_busy_day",
		},
	},

	tofu: tests{
		"engine/drivers/terraform": {
			"TestPlanApplyAndReadBack",
			"TestAReaderIsPlannedWithPlannedOutputs",
			"TestEphemeralVariablesArePassedAgain",
			"TestStoredVariableBehavesAsItsWarningSays",
			"TestAStateThatItsBackendDoesNotTakeIsKept",
			"TestAKeptStateThatIsEncryptedIsNotTakenForOneWithoutResources",
			"TestAStateThatIsPrintedIsShownToNobody",
			"TestOnlyALockThatSomebodyHoldsIsSaidToBeHeld",
			"TestAGroupCarriesAValueWithinOneApply",
			"TestAGroupWhoseToolIsKilledGivesBackWhatItWroteAndSaysThatItMayBeLess",
			"TestWhyAMemberIsPlannedOutsideItsGroup",
			"TestProviderIsFetchedOnceAndCheckedAgainstEveryLockFile",
			"TestTheProxyReportsACrashAndRepeatsNoApply",
			"TestACloudBlockAppliesLocallyOrIsRefused",
			"TestTextPlanRendersWithoutItsCheckout",
		},
	},

	approving: approving,
	subjects:  subjects,
}
