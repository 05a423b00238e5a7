using Broker.Client;
using Broker.Metadata;
using Broker.Protocol;
using Broker.Workflows.Setup.Files;
using Broker.Workflows.Setup.RabbitMq;

namespace Broker.Workflows.Setup;

/// <summary>The validated changes that make a cluster match a setup file.</summary>
internal sealed class SetupPlan
{
    private readonly Problems _problems;
    private readonly Dictionary<ResourceKind, List<Change>> _changes = [];
    private readonly List<(int Line, NamedLoss Loss)> _omissions = [];
    private readonly LossConsent _consent;

    private SetupPlan(ClusterState cluster, SetupFile file, PlanOptions options)
    {
        (Cluster, File, Options, _problems) = (cluster, file, options, new(file.Path));
        _consent = options.Consent.With(file.Rules.AcceptedLosses);
    }

    public ClusterState Cluster { get; }

    public SetupFile File { get; }

    public PlanOptions Options { get; }

    public List<string> Notes { get; } = [];

    /// <summary>Why resources that should be pruned may be missing from the plan. This blocks success.</summary>
    public List<string> Unobserved { get; } = [];

    /// <summary>What still differed, or could not be read, after the changes were made.</summary>
    public string[] Remaining { get; private set; } = [];

    public Revocation Revocation { get; } = new();

    /// <summary>What an import leaves out although that could lose messages, unless it is accepted.</summary>
    public IEnumerable<string> RiskyOmissions => RefusedOmissions.Select(at => _problems.Locate(at.Line, at.Text));

    /// <summary>In the order in which they are applied.</summary>
    public Change[] Changes { get; private set; } = [];

    /// <summary>The names that accept all that it discards or leaves out.</summary>
    public IEnumerable<string> LossNames =>
        Changes.SelectMany(LossesOf).Concat(_omissions.Select(each => each.Loss)).Select(each => each.Name).Distinct();

    /// <summary>Those of <see cref="LossNames"/> that keep it from being applied.</summary>
    public IEnumerable<string> RefusedLosses => LossNames.Where(name => !_consent.Accepts(name));

    private IEnumerable<(int Line, string Text)> RefusedOmissions =>
        from each in _omissions where !_consent.Accepts(each.Loss.Name) select (each.Line, each.Loss.Refusal);

    /// <summary>Changes nothing. Throws with all mistakes and refusals, each with its line.</summary>
    public static async Task<SetupPlan> CreateAsync(
        BrokerClient client, SetupFile file, PlanOptions options, CancellationToken token)
    {
        SetupPlan plan = new(new(client, file, token) { Progress = options.Progress }, file, options);
        if (file.Import is { } import)
        {
            await import.AdaptAsync(plan.Cluster);
            plan.AddOmissions(import);
        }

        plan.CheckScope();
        await plan.Cluster.BrokersAsync();
        foreach (ResourceKind kind in options.Scope.Kinds.Where(file.Sections.ContainsKey))
            await plan.CompareAsync(kind);
        plan._problems.ThrowIfAny();
        plan.Unobserved.AddRange(await PruneVisibility.CheckAsync(plan));
        await PlanReview.AddAsync(plan);
        foreach (ResourceKind kind in ResourceKinds.All)
            await kind.ValidateAsync(plan, plan.ChangesOf(kind));
        plan.Complete();
        return plan;
    }

    public List<Change> ChangesOf(ResourceKind kind) =>
        _changes.TryGetValue(kind, out List<Change>? changes) ? changes : _changes[kind] = [];

    /// <summary>What the file declares within the scope.</summary>
    public IEnumerable<Resource> Wanted(ResourceKind kind) => !Options.Scope.Kinds.Contains(kind) ? []
        : Cluster.Declared(kind).Values.Where(each => Options.Scope.Includes(kind.ScopeName(each)));

    /// <summary>The inherited value of a topic config that can discard data, if this plan changes that.</summary>
    public string? NewDefault(string key) => (
        from change in _changes.GetValueOrDefault(ResourceKinds.Cluster) ?? []
        from each in change.Differences
        where each.Key == key || each.Key == $"log.{key}" || each.Key == $"log.cleaner.{key}"
        select each.To ?? change.Current!.Inherited.GetValueOrDefault(each.Key)).FirstOrDefault();

    public string Locate(Change change, string text) => _problems.Locate(change.Line, $"{change}: {text}");

    /// <summary>What keeps a valid change from being made, including each loss that is not accepted.</summary>
    public IEnumerable<string> BlockersOf(Change change) => change.Blocker is { } blocker
        ? [blocker]
        : LossesOf(change).Where(each => !_consent.Accepts(each.Name)).Select(each => each.Refusal);

    /// <exception cref="UsageException">Lists all that keeps the plan from being applied.</exception>
    public void RequireApplicable()
    {
        foreach ((int line, string text) in RefusedOmissions)
            _problems.Add(line, text);
        foreach (Change change in Changes)
        {
            foreach (string blocker in BlockersOf(change))
                _problems.Add(change.Line, $"{change}: {blocker}");
        }

        _problems.ThrowIfAny();
    }

    /// <summary>Makes the changes, and reads the cluster again.</summary>
    /// <returns>Whether all changes were applied, and a new plan has none.</returns>
    public async Task<bool> ApplyAsync()
    {
        RequireApplicable();

        // A new ACL can hide any resource from the caller, so the others are read before it.
        ILookup<bool, Change> isOfAccess = Changes.ToLookup(change => change.Stage >= Stage.Access);
        Stage pending = isOfAccess.Contains(true) ? Stage.Access : Stage.Login;
        return Changes is []
            || (await ActAsync(isOfAccess[false]) && await ConfirmAsync(Options.Scope, pending)
                && await ActAsync(isOfAccess[true])
                && (pending == Stage.Login || isOfAccess[true].Any(change => change.MayLockOut)
                    || await ConfirmAsync(Options.Scope with { Only = [ResourceKinds.Acls] }, Stage.Login)));
    }

    private async Task<bool> ConfirmAsync(SetupScope scope, Stage pending) =>
        (Remaining = await SecondPlan.FindRemainingAsync(this, scope, pending)) is [];

    /// <summary>Stops after the first batch with a failure, because later changes may depend on it.</summary>
    private async Task<bool> ActAsync(IEnumerable<Change> changes)
    {
        foreach (Change[] batch in changes.GroupBy(change => (change.Stage, change.Kind))
            .SelectMany(step => step.Chunk(step.Key.Kind.BatchSize)))
        {
            try
            {
                await batch[0].Kind.ApplyAsync(this, batch);
            }
            catch (Exception e) when (e is RequestException or UnreachableException or IOException)
            {
                Array.ForEach(batch, change => change.Error ??= $"the outcome is unknown: {e.Message}");
            }

            Array.ForEach(batch, change => change.IsApplied = change.Error is null);
            if (!batch.All(change => change.IsApplied))
                return false;
        }

        return true;
    }

    private void AddOmissions(DefinitionsImport import)
    {
        foreach ((int line, string text, string? loss) in import.Omissions.In(Options.Scope))
        {
            if (loss is not null && !Options.AcceptsOmissions)
                _omissions.Add((line, new(loss, $"{text}, which could lose messages")));
            if (loss is null || Options.AcceptsOmissions || _consent.Accepts(loss))
                Notes.Add(_problems.Locate(line, text));
        }
    }

    private void CheckScope()
    {
        int declared = File.ResourceCount;
        int skipped = declared - ResourceKinds.All.Sum(kind => Wanted(kind).Count());
        if (skipped > 0)
            Notes.Add($"skipped {skipped} of the file's {declared} resources, which are outside the selected scope");
        string absent = string.Join(
            ", ",
            Options.Scope.Kinds.Except(File.Sections.Keys).Where(kind => !kind.IsOptional).Select(k => k.Section));
        if (Options.Prune && absent != "")
            Notes.Add($"not pruned, because the file has no such section: {absent}");
        if (Options.Prune && File.Rules.IsPartialExport)
            Notes.Add("nothing is pruned, because the file was exported by a user who may not see everything");
        else if (Options.Prune && File.Rules.Prefixes is [_, ..] prefixes)
            Notes.Add($"the file limits pruning to the names that start with {string.Join(" or ", prefixes)}");
        foreach (string user in Options.Rotate.Except(["*", .. Wanted(ResourceKinds.Users).Select(each => each.Name)]))
            _problems.Add(0, $"cannot rotate the password of '{user}': the selected part of the file has no such user");
    }

    private async Task CompareAsync(ResourceKind kind)
    {
        Resource[] wanted = [.. Wanted(kind)];
        if ((wanted is [] && !Options.Prune) || await ReadAsync(kind, isNeeded: wanted is not []) is not { } existing)
            return;
        foreach (Resource resource in wanted)
        {
            File.Limits.Heap?.Require();
            existing.Remove(resource.Name, out Resource? current);
            Change change = Comparison.Of(kind, current, current is null ? resource : kind.Align(resource, current));
            if (current?.Denial is { } denial)
                _problems.Add(resource.Line, $"{kind.Label(resource.Name)} cannot be compared: {denial}");
            else if (current is null || change.Differences.Count > 0)
                ChangesOf(kind).Add(change);
        }

        if (Options.Prune && File.Sections[kind].IsPartial)
        {
            Notes.Add($"section '{kind.Section}' is not pruned: the file describes only a part of it");
            return;
        }

        SetupScope pruned = File.Rules.Pruned;
        if (!Options.Prune || !pruned.Kinds.Contains(kind))
            return;
        foreach (Resource extra in existing.Values.OrderBy(each => each.Name, StringComparer.Ordinal))
        {
            string? name = kind.ScopeName(extra);
            if (!Options.Scope.Includes(name) || !pruned.Includes(name))
                continue;
            if (kind == ResourceKinds.Groups && extra.Denial is { } unread)
                Unobserved.Add($"{kind.Label(extra.Name)} is not pruned: {unread}");
            if (extra.IsImplicit)
                continue;
            File.Limits.Heap?.Require();
            if (extra is { Denial: { } denial, IsPrunable: false })
                Notes.Add($"{kind.Label(extra.Name)} is not pruned: {denial}");
            else
                ChangesOf(kind).Add(Comparison.Of(kind, extra, null));
        }

        if (File.Sections[kind] is { IsBlank: true, Resources.Count: 0 } blank && ChangesOf(kind).Count > 0)
            _problems.Add(blank.Line, $"{kind.Section} has no value; to delete them all, write '{kind.Section}: []'");
    }

    private async Task<Dictionary<string, Resource>?> ReadAsync(ResourceKind kind, bool isNeeded)
    {
        try
        {
            return (await Cluster.ReadAsync(kind)).ToDictionary(each => each.Name);
        }
        catch (RequestException e) when (ClusterState.IsUnavailable(e))
        {
            if (e.Code == ErrorCode.SecurityDisabled && File.Import is not null)
                Notes.Add("not imported: the permissions, because this cluster has no authorizer");
            else if (isNeeded)
                _problems.Add(File.Sections[kind].Line, $"{e.Message}. To skip this section, use --only.");
            else if (e.Code == ErrorCode.ClusterAuthorizationFailed)
                SkipPruning(kind, e.Message.TrimEnd('.'));
            return null;
        }
    }

    // A team's prefix selects its topics and groups, and not the sections that only an admin can read.
    private void SkipPruning(ResourceKind kind, string cause)
    {
        bool isMeant = Options.Scope.Prefixes is [] && File.Rules.Prefixes is [] && !File.Sections[kind].IsPartial;
        (isMeant ? Unobserved : Notes).Add($"section '{kind.Section}' is not pruned: {cause}; --only skips it");
    }

    private void Complete()
    {
        // Deletions go against the order of the kinds. So do restrictions: a broker may opt out of a cluster default.
        Changes =
        [
            .. _changes.Values.SelectMany(changes => changes).OrderBy(change => change.Stage).ThenBy(change =>
                Array.IndexOf(ResourceKinds.All, change.Kind)
                    * (change.Stage is Stage.Deletions or Stage.Restrictions ? -1 : 1)),
        ];

        // The default changes last, so until then the old one would clean the topic.
        const string Policy = TopicConfigTable.CleanupPolicy;
        foreach (Change change in NewDefault(Policy) is null ? [] : ChangesOf(ResourceKinds.Topics))
        {
            if (change.Differs(Policy) && change.Subject[Policy] is null)
                change.Error ??= $"its {Policy} cannot be reset while the default changes; keep it until the next run";
        }

        foreach (Change change in Changes.Where(each => each.Error is not null))
            _problems.Add(change.Line, $"{change}: {change.Error}");
        _problems.ThrowIfAny();
        foreach (string unused in _consent.Names.Except(LossNames))
            Notes.Add($"the loss of data in '{unused}' is accepted, but the plan has none; remove that name");
    }

    private static IEnumerable<NamedLoss> LossesOf(Change change) => change.Differences
        .Select(each => (each.Loss, Key: (string?)each.Key)).Append((change.Loss, null))
        .Where(each => each.Loss is not null)
        .Select(each => new NamedLoss(change.Kind.LossName(change.Subject, each.Key), each.Loss!)).Distinct();
}
