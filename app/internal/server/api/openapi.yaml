openapi: 3.1.0
info:
  title: chant
  version: "1"
  description: >-
    Repositories, roots, runs, gates, drift and rules, as the pages show them. A caller sees only the repositories whose code
    their token can read. Later releases may add routes, fields and the values of an enum.
servers:
  - url: /api/v1
security:
  - token: []

paths:
  /repositories:
    get:
      operationId: listRepositories
      summary: List repositories
      parameters:
        - $ref: "#/components/parameters/forge"
        - $ref: "#/components/parameters/repository"
        - $ref: "#/components/parameters/limit"
        - $ref: "#/components/parameters/cursor"
      responses:
        "200":
          description: A page, sorted by name.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Repositories"}
        "400": {$ref: "#/components/responses/BadParameter"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/InsufficientScope"}
        "404": {$ref: "#/components/responses/NotFound"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /roots:
    get:
      operationId: listRoots
      summary: List the roots of each environment
      parameters:
        - $ref: "#/components/parameters/forge"
        - $ref: "#/components/parameters/repository"
        - $ref: "#/components/parameters/env"
        - $ref: "#/components/parameters/limit"
        - $ref: "#/components/parameters/cursor"
      responses:
        "200":
          description: A page, sorted by repository, environment, member and name.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Roots"}
        "400": {$ref: "#/components/responses/BadParameter"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/InsufficientScope"}
        "404": {$ref: "#/components/responses/NotFound"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /runs:
    get:
      operationId: listRuns
      summary: List the server's applies
      parameters:
        - $ref: "#/components/parameters/forge"
        - $ref: "#/components/parameters/repository"
        - $ref: "#/components/parameters/env"
        - $ref: "#/components/parameters/status"
        - $ref: "#/components/parameters/limit"
        - $ref: "#/components/parameters/cursor"
      responses:
        "200":
          description: A page, newest first.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Runs"}
        "400": {$ref: "#/components/responses/BadParameter"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/InsufficientScope"}
        "404": {$ref: "#/components/responses/NotFound"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /runs/{id}:
    get:
      operationId: getRun
      summary: Read an apply, with the result of each root
      parameters:
        - $ref: "#/components/parameters/id"
        - $ref: "#/components/parameters/forge"
      responses:
        "200":
          description: The run.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/RunDetail"}
        "400": {$ref: "#/components/responses/BadParameter"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/InsufficientScope"}
        "404": {$ref: "#/components/responses/NotFound"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /pulls/{id}:
    get:
      operationId: getPull
      summary: Read a pull request by its number, with how far it has got in each environment
      parameters:
        - $ref: "#/components/parameters/id"
        - $ref: "#/components/parameters/forge"
        - $ref: "#/components/parameters/ofRepository"
      responses:
        "200":
          description: The pull request.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/PullDetail"}
        "400": {$ref: "#/components/responses/BadParameter"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/InsufficientScope"}
        "404": {$ref: "#/components/responses/NotFound"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /gates:
    get:
      operationId: listGates
      summary: List the gates that wait for an approval
      parameters:
        - $ref: "#/components/parameters/forge"
        - $ref: "#/components/parameters/repository"
        - $ref: "#/components/parameters/env"
        - $ref: "#/components/parameters/limit"
        - $ref: "#/components/parameters/cursor"
      responses:
        "200":
          description: A page, sorted by repository, environment and member.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Gates"}
        "400": {$ref: "#/components/responses/BadParameter"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/InsufficientScope"}
        "404": {$ref: "#/components/responses/NotFound"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /drift:
    get:
      operationId: listDrift
      summary: List the latest drift check of each environment
      parameters:
        - $ref: "#/components/parameters/forge"
        - $ref: "#/components/parameters/repository"
        - $ref: "#/components/parameters/env"
        - $ref: "#/components/parameters/limit"
        - $ref: "#/components/parameters/cursor"
      responses:
        "200":
          description: A page, sorted by repository, environment and member.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/DriftChecks"}
        "400": {$ref: "#/components/responses/BadParameter"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/InsufficientScope"}
        "404": {$ref: "#/components/responses/NotFound"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /rules:
    get:
      operationId: listRules
      summary: List the server's rules for each environment
      parameters:
        - $ref: "#/components/parameters/forge"
        - $ref: "#/components/parameters/repository"
        - $ref: "#/components/parameters/env"
        - $ref: "#/components/parameters/limit"
        - $ref: "#/components/parameters/cursor"
      responses:
        "200":
          description: A page, sorted by repository and environment. It has no environment that no rule selects.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Rules"}
        "400": {$ref: "#/components/responses/BadParameter"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/InsufficientScope"}
        "404": {$ref: "#/components/responses/NotFound"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /openapi.yaml:
    get:
      operationId: getDocument
      summary: Read this document
      security: []
      responses:
        "200":
          description: The document.
          content:
            application/yaml: {}
        "400": {$ref: "#/components/responses/BadParameter"}

  /reports:
    post:
      operationId: postReport
      summary: Report the progress of a run in a CI job
      description: For chant's own --report-url. The route exists only if reports.token is set, and its errors are plain text.
      security:
        - reportsToken: []
      requestBody:
        required: true
        content:
          application/json: {}
      responses:
        "204":
          description: The report is stored.
        default:
          description: The token is wrong (401), or the report is invalid (400), too large (413) or could not be stored (500).
          content:
            text/plain: {}

components:
  securitySchemes:
    token:
      type: http
      scheme: bearer
      description: The caller's token of GitHub, GitLab, Forgejo or Gitea, or the operator's pages.token.
    reportsToken:
      type: http
      scheme: bearer
      description: The server's reports.token.

  parameters:
    id:
      name: id
      in: path
      required: true
      schema: {type: integer, format: int64, minimum: 1}
    forge:
      name: forge
      in: query
      description: The host of the forge that issued the token. Required with a forge token if the server has several forges.
      schema: {type: string, minLength: 1}
    repository:
      name: repository
      in: query
      description: Only this repository, as OWNER/NAME or by its id.
      schema: {type: string, pattern: /}
    ofRepository:
      name: repository
      in: query
      required: true
      description: Its repository, as OWNER/NAME or by its id.
      schema: {type: string, pattern: /}
    env:
      name: env
      in: query
      description: Only environments of this name.
      schema: {type: string, minLength: 1}
    status:
      name: status
      in: query
      description: Only runs with this status.
      schema: {$ref: "#/components/schemas/RunStatus"}
    limit:
      name: limit
      in: query
      description: The most items in a page.
      schema: {type: integer, minimum: 1, maximum: 200, default: 50}
    cursor:
      name: cursor
      in: query
      description: The nextCursor of the previous page. Repeat the other parameters.
      schema: {type: string, minLength: 1}

  responses:
    BadParameter:
      description: A parameter is unknown, repeated, missing or invalid.
      content:
        application/json:
          schema: {$ref: "#/components/schemas/Error"}
    Unauthenticated:
      description: The token is missing, invalid, expired or revoked.
      content:
        application/json:
          schema: {$ref: "#/components/schemas/Error"}
    InsufficientScope:
      description: The token's scopes do not allow reading any repository.
      content:
        application/json:
          schema: {$ref: "#/components/schemas/Error"}
    NotFound:
      description: The repository or run does not exist, or the token cannot read it.
      content:
        application/json:
          schema: {$ref: "#/components/schemas/Error"}
    Internal:
      description: The server failed. Its log has the reason.
      content:
        application/json:
          schema: {$ref: "#/components/schemas/Error"}
    Unavailable:
      description: The forge did not answer, or its rate limit is reached.
      headers:
        Retry-After:
          description: The seconds until a rate limit ends.
          schema: {type: integer}
      content:
        application/json:
          schema: {$ref: "#/components/schemas/Error"}

  schemas:
    Repositories:
      type: object
      required: [items]
      properties:
        items: {type: array, items: {$ref: "#/components/schemas/Repository"}}
        nextCursor: {type: string, description: "Absent on the last page."}

    Roots:
      type: object
      required: [items, problems]
      properties:
        items: {type: array, items: {$ref: "#/components/schemas/Root"}}
        nextCursor: {type: string, description: "Absent on the last page."}
        problems: {type: array, items: {$ref: "#/components/schemas/Problem"}, description: "Why this page may be incomplete or outdated."}

    Runs:
      type: object
      required: [items]
      properties:
        items: {type: array, items: {$ref: "#/components/schemas/Run"}}
        nextCursor: {type: string, description: "Absent on the last page."}

    Gates:
      type: object
      required: [items]
      properties:
        items: {type: array, items: {$ref: "#/components/schemas/Gate"}}
        nextCursor: {type: string, description: "Absent on the last page."}

    DriftChecks:
      type: object
      required: [items]
      properties:
        items: {type: array, items: {$ref: "#/components/schemas/Drift"}}
        nextCursor: {type: string, description: "Absent on the last page."}

    Rules:
      type: object
      required: [items, problems]
      properties:
        items: {type: array, items: {$ref: "#/components/schemas/EnvRules"}}
        nextCursor: {type: string, description: "Absent on the last page."}
        problems: {type: array, items: {$ref: "#/components/schemas/Problem"}, description: "Why this page may be incomplete or outdated."}

    EnvRules:
      type: object
      required: [repository, env, rules]
      properties:
        repository: {$ref: "#/components/schemas/RepositoryRef"}
        env: {type: string}
        rules: {type: array, items: {$ref: "#/components/schemas/Rule"}, description: "They hold beside the repository's own, for every member of its workspace."}
        stopped: {type: string, description: "Why nothing applies there: it runs in CI, or someone else edited the ledger. The text may change."}

    Rule:
      type: object
      required: [name, requires, contact, warnOnly, minApprovals, requireReview, approvalFrom, requireSignatures, blockMerge, policy, waivedBy]
      properties:
        name: {type: string}
        requires: {type: string, description: "All that it requires, for people. It may change."}
        contact: {type: string, description: "Whom to ask about it."}
        warnOnly: {type: boolean, description: "It is not enforced."}
        minApprovals: {type: integer, description: "0 if it sets no quorum."}
        requireReview: {type: boolean}
        approvalFrom: {type: array, items: {type: string}, description: "Teams and people, of whom one must approve."}
        requireSignatures: {type: boolean}
        blockMerge: {type: boolean}
        policy: {type: boolean, description: "A policy of the server checks every plan."}
        waivedBy: {type: array, items: {type: string}, description: "Who can waive a denial of that policy. Empty: nobody."}

    RepositoryRef:
      type: object
      required: [id, forge, name]
      properties:
        id: {type: string, description: "Stays the same after a rename."}
        forge: {type: string, description: "The forge's host."}
        name: {type: string, description: "OWNER/NAME"}

    Repository:
      allOf:
        - $ref: "#/components/schemas/RepositoryRef"
      type: object
      properties:
        url: {type: string, format: uri, description: "Its page on the forge."}
        defaultBranch: {type: string}

    Place:
      type: object
      required: [repository, env]
      properties:
        repository: {$ref: "#/components/schemas/RepositoryRef"}
        env: {type: string}
        member: {type: string, description: "The member of the workspace, if it has members."}

    Pull:
      type: object
      required: [number]
      properties:
        number: {type: integer}
        title: {type: string}
        author: {type: string}
        url: {type: string, format: uri}

    Merge:
      type: object
      required: [commit]
      properties:
        commit: {type: string}
        pull: {$ref: "#/components/schemas/Pull"}
        unsure: {type: boolean, description: "The ledger does not say which roots it changed."}

    PullDetail:
      allOf:
        - $ref: "#/components/schemas/Pull"
      type: object
      required: [repository, state, head, branch, envs, timeline, pageUrl]
      properties:
        repository: {$ref: "#/components/schemas/RepositoryRef"}
        state: {type: string, enum: [open, merged, closed]}
        head: {type: string}
        branch: {type: string, description: "Its base branch."}
        mergedBy: {type: string, description: "Absent unless the forge has said who merged it."}
        summary: {type: string, description: "The heading of its note. It may change."}
        next: {type: string, description: "The next step, for people."}
        envs: {type: array, items: {$ref: "#/components/schemas/PullEnv"}, description: "Each comes after those that apply first."}
        timeline: {type: array, items: {$ref: "#/components/schemas/Event"}, description: "Oldest first."}
        pageUrl: {type: string, format: uri, description: "Its page on this server."}

    PullEnv:
      type: object
      required: [env, phase, state, approvedBy]
      properties:
        env: {type: string}
        member: {type: string}
        phase:
          type: string
          enum: [pending, needs-approval, ready, queued, applying, stopped, failed, applied, superseded, ended, unchanged]
          description: >-
            pending waits for a plan, for checks or for a CI job, and queued for an earlier environment. ready may be merged.
            stopped waits for a step other than an approval or a retry. ended is closed, or will not be applied on merge.
        state: {type: string, description: "The same for people. It may change."}
        changes: {$ref: "#/components/schemas/PullChanges", description: "With those of other merges that its approval would approve. Absent until every root is planned."}
        approvedBy: {type: array, items: {type: string}}
        runId: {type: integer, format: int64, description: "The apply that includes it."}
        url: {type: string, format: uri, description: "The page of its plan or apply."}

    Event:
      type: object
      required: [at, text]
      properties:
        at: {type: string, format: date-time}
        env: {type: string, description: "Absent if it concerns the whole pull request."}
        member: {type: string}
        text: {type: string, description: "For people. It may change."}

    Changes:
      type: object
      required: [create, update, replace, delete]
      properties:
        create: {type: integer}
        update: {type: integer}
        replace: {type: integer}
        delete: {type: integer}

    PullChanges:
      allOf:
        - $ref: "#/components/schemas/Changes"
      type: object
      required: [import, forget]
      properties:
        import: {type: integer}
        forget: {type: integer}

    Root:
      allOf:
        - $ref: "#/components/schemas/Place"
      type: object
      required: [name, needs, status, pending, url]
      properties:
        name: {type: string}
        dir: {type: string}
        needs: {type: array, items: {type: string}, description: "Its direct upstream roots."}
        status: {type: string, enum: [up-to-date, not-applied, pending, applying, applied, waiting, blocked, frozen, failed, cancelled, unknown]}
        reason: {type: string, description: "Explains the status."}
        applied: {$ref: "#/components/schemas/Merge", description: "The newest merge that changed it and is applied."}
        pending: {type: array, items: {$ref: "#/components/schemas/Merge"}, description: "The later merges, newest first."}
        drift: {type: string, enum: [in-sync, drifted], description: "Absent if no check has a result for it."}
        url: {type: string, format: uri, description: "Its page."}
        runUrl: {type: string, format: uri, description: "The page of the run that caused the status."}

    Problem:
      type: object
      required: [repository, message]
      properties:
        repository: {$ref: "#/components/schemas/RepositoryRef"}
        message: {type: string}

    RunStatus:
      type: string
      enum: [running, waiting, superseded, applied, nothing, failed, plan-failed, refused, cancelled]

    Run:
      allOf:
        - $ref: "#/components/schemas/Place"
      type: object
      required: [id, commit, status, verdict, correction, roots, pulls, startedAt, url, changed]
      properties:
        id: {type: integer, format: int64}
        branch: {type: string}
        commit: {type: string}
        status: {$ref: "#/components/schemas/RunStatus"}
        verdict: {type: string, description: "The outcome in words."}
        correction: {type: boolean, description: "It corrects drift or makes a repair."}
        roots: {type: array, items: {type: string}, description: "The roots with something to apply."}
        pulls: {type: array, items: {$ref: "#/components/schemas/Pull"}}
        startedAt: {type: string, format: date-time}
        endedAt: {type: string, format: date-time, description: "Absent while it runs."}
        url: {type: string, format: uri, description: "Its page."}
        changed: {type: array, items: {$ref: "#/components/schemas/Changed"}, description: "The roots that it changed or may have changed, whatever its status."}

    Changed:
      type: object
      required: [root, outcome, done, possible, approvers]
      properties:
        root: {type: string}
        outcome: {type: string, enum: [applied, failed, unknown]}
        done: {$ref: "#/components/schemas/Counts", description: "The changes that are known."}
        possible: {$ref: "#/components/schemas/Counts", description: "Those that may have happened."}
        approvers: {type: array, items: {type: string}}

    Counts:
      type: object
      description: "Resources by action. A count of zero is left out."
      properties:
        create: {type: integer}
        update: {type: integer}
        replace: {type: integer}
        delete: {type: integer}
        forget: {type: integer}
        import: {type: integer}
        move: {type: integer}

    RunDetail:
      allOf:
        - $ref: "#/components/schemas/Run"
      type: object
      required: [results]
      properties:
        message: {type: string, description: "Why it stopped."}
        results: {type: array, items: {$ref: "#/components/schemas/Result"}}

    Result:
      type: object
      required: [root, status]
      properties:
        root: {type: string}
        status: {type: string, description: "Such as planned, running, applied, failed, blocked or cancelled."}
        changes: {$ref: "#/components/schemas/Changes", description: "What was planned. Absent if that is not known."}
        remark: {type: string}
        error: {type: string}

    Gate:
      allOf:
        - $ref: "#/components/schemas/Place"
      type: object
      required: [kind, op, name, title, digest, pulls]
      properties:
        kind: {type: string, enum: [pull, run, repair], description: "What waits: an open pull request, an apply or a repair."}
        op: {type: string}
        name: {type: string}
        title: {type: string}
        digest: {type: string, description: "Of the plan to approve."}
        approve: {type: string, description: "The line that approves exactly this plan. Absent if shut is set."}
        shut: {type: string, description: "Why no approval opens it."}
        changes: {$ref: "#/components/schemas/Changes", description: "Absent for a pull request."}
        pulls: {type: array, items: {$ref: "#/components/schemas/Pull"}, description: "Where a comment can approve it."}
        runId: {type: integer, format: int64, description: "The run that waits."}
        since: {type: string, format: date-time, description: "Absent for a pull request."}
        url: {type: string, format: uri, description: "The page of its run, repair or plan."}

    Drift:
      allOf:
        - $ref: "#/components/schemas/Place"
      type: object
      required: [checkedAt, drifted, inSync]
      properties:
        commit: {type: string, description: "The applied commit that was planned."}
        checkedAt: {type: string, format: date-time}
        correctedAt: {type: string, format: date-time, description: "When an apply last corrected a root."}
        drifted: {type: array, items: {type: string}}
        inSync: {type: array, items: {type: string}}
        error: {type: string, description: "Why the check is incomplete."}
        runId: {type: integer, format: int64, description: "The correction that runs, waits or has failed."}

    Error:
      type: object
      required: [code, message]
      properties:
        code: {type: string, enum: [bad-parameter, unauthenticated, insufficient-scope, not-found, method-not-allowed, internal, unavailable, rate-limited]}
        message: {type: string, description: "For people. It may change."}
        parameter: {type: string, description: "The name of the bad parameter."}
