using Broker.Client;
using Broker.Client.Groups;
using Broker.Metadata;
using Broker.Metadata.Exchanges;
using Broker.Model;
using Broker.Protocol;
using Broker.Workflows.Migration.Groups;
using Broker.Workflows.Migration.Planning;
using Broker.Workflows.Setup;
using Broker.Workflows.Setup.Configs;
using Broker.Workflows.Setup.Files;
using Broker.Workflows.Setup.Kinds;

namespace Broker.Workflows.Migration;

/// <summary>Compares the target's configs and ACLs with those that a plan would give it now.</summary>
internal sealed class SetupComparison(ClusterPair clusters, Findings findings)
{
    public const string DeliveryLimit = "group.share.delivery.count.limit";
    public const string RetentionExtension = "log.retention.extension.ms";

    /// <summary>Each default that differs, and the first resource that uses it.</summary>
    private readonly OrderedDictionary<string, string> _inherited = [];
    private int _mirroring;

    /// <summary>Is appended to each difference that applying a new plan would remove.</summary>
    public string Remedy { get; init; } = "";

    /// <summary>False while a copy adds the missing ones.</summary>
    public bool ComparesPartitions { get; init; } = true;

    /// <summary>Whether the suspended configs of the MirrorMaker phase count as equal.</summary>
    public bool AcceptsMirrorPhase { get; init; } = true;

    public Func<ResourceKind, Resource, bool> Includes { get; init; } = (_, _) => true;

    public async Task RunAsync(ResourceKind[] kinds)
    {
        TargetSetup setup = await TargetSetup.ReadAsync(clusters, kinds);
        findings.Problems.AddRange(setup.Findings.Problems);
        findings.Notes.AddRange(setup.Unlisted);
        findings.Notes.AddRange(setup.OmittedGrants);
        foreach ((ResourceKind kind, List<Resource> wanted) in setup.Sections)
        {
            try
            {
                if (wanted is [] && !HasLeftovers(kind))
                    continue;
                var existing = (await clusters.Target.ReadAsync(kind)).ToDictionary(each => each.Name);
                Compare(kind, wanted.FindAll(each => Includes(kind, each)), existing);
                if (kind == ResourceKinds.Topics)
                    await CheckBrokerLimitAsync(RetentionExtension, "delete records");
                else if (kind == ResourceKinds.Groups)
                    await CheckGroupRulesAsync(existing.Values);
                else if (kind == ResourceKinds.Policies)
                    await CheckExtraPoliciesAsync(existing.Values);
            }
            catch (RequestException e) when (ClusterState.IsUnavailable(e))
            {
                if (wanted is not [])
                    findings.Problems.Add($"the target's {kind.Section} are not compared: {e.Message}");
            }
        }

        Findings extra = await ExtraAccess.FindAsync(clusters, setup);
        findings.Problems.AddRange(extra.Problems);
        findings.Notes.AddRange(extra.Notes);
        findings.Notes.AddRange(_inherited.Select(each => $"{each.Key}, as for {each.Value}"));
        if (_mirroring > 0)
        {
            findings.Notes.Add(
                $"{CountText.Of(_mirroring, "resource is", "resources are")} still as in {MigrationPlan.MirrorFile}; "
                + $"apply {MigrationPlan.FinalFile} after MirrorMaker has stopped, and before the clients start");
        }
    }

    /// <summary>Whether an entry that only the target has can affect what is migrated.</summary>
    private static bool HasLeftovers(ResourceKind kind) =>
        kind == ResourceKinds.Groups || kind == ResourceKinds.Policies;

    private async Task CheckGroupRulesAsync(IEnumerable<Resource> extra)
    {
        GroupListing[] moved =
        [
            .. (await GroupPositions.ListAsync(clusters.Source, "source")).Values.Where(each =>
                clusters.Selection.Readers.Contains(each.Id) || clusters.Selection.HasPrefix(each.Id)),
        ];
        findings.Problems.AddRange(
            from resource in extra.IntersectBy(moved.Select(each => each.Id), each => each.Name)
            where !resource.IsImplicit && Includes(ResourceKinds.Groups, resource)
            select $"group '{resource.Name}' has configs only in the target, such as {resource.Values.Keys.First()}; "
                + "delete them there");
        if (moved.Any(each => each.ProtocolType == GroupPositions.Share)
            || (await clusters.TopicsAsync()).Any(each => each.Configs.IsQueue))
        {
            await CheckBrokerLimitAsync(DeliveryLimit, "give up jobs");
        }
    }

    /// <summary>For a broker config that no topic config can replace, and whose lower values discard more.</summary>
    private async Task CheckBrokerLimitAsync(string key, string consequence)
    {
        try
        {
            if (await ReadAsync(clusters.Source) is > 0 and var source
                && await ReadAsync(clusters.Target) is { } target && target < source)
            {
                findings.Problems.Add($"{key} is {source} in the source, but {target} in the target, which would "
                    + $"{consequence} earlier; raise it on the target's brokers");
            }
        }
        catch (RequestException e) when (ClusterState.IsUnavailable(e))
        {
            (e.Code == ErrorCode.ClusterAuthorizationFailed ? findings.Problems : findings.Notes)
                .Add($"{key} is not compared: {e.Message}");
        }

        async Task<long?> ReadAsync(ClusterState cluster) =>
            long.TryParse((await cluster.ReadAsync(ResourceKinds.Cluster)).Single().Effective(key), out long limit)
                ? limit
                : null;
    }

    private async Task CheckExtraPoliciesAsync(IEnumerable<Resource> extra)
    {
        QueueDeclaration[] queues = await TargetSetup.DeclaredQueuesAsync(clusters);
        findings.Problems.AddRange(
            from resource in extra
            where TargetSetup.AppliesToAny(resource, queues)
            select $"{ResourceKinds.Policies.Label(resource.Name)} is only in the target, and applies to migrated "
                + "queues; delete it there");
    }

    private IEnumerable<string> Differences(ResourceKind kind, Resource wanted, Resource found) =>
        from key in wanted.Values.Keys.Union(found.Values.Keys)
        where key is TopicKind.Partitions or OrderedPartitions.Config
            || (kind.FindField(key)?.Role == FieldRole.Value && !ConfigCatalog.IsOperational(key))
        where ComparesPartitions || key != TopicKind.Partitions
        let expected = wanted.Effective(key) ?? found.Inherited.GetValueOrDefault(key)
        where expected != found.Effective(key)
        select $"{key} is '{found.Effective(key)}' in the target, but should be '{expected}'";

    /// <summary>Leaves in <paramref name="existing"/> what only the target has.</summary>
    private void Compare(ResourceKind kind, List<Resource> resources, Dictionary<string, Resource> existing)
    {
        foreach (Resource wanted in resources)
        {
            existing.Remove(wanted.Name, out Resource? found);
            if (found is not null)
                CompareInherited(kind, wanted, found);
            string[] differences = found is null ? ["it is missing from the target"]
                : found.Denial is { } denial ? [$"not compared: {denial}"]
                : [.. Differences(kind, wanted, found)];
            if (differences is [])
                continue;

            // Against the closer of the two files, so that only the real differences are listed.
            Resource? mirror = AcceptsMirrorPhase ? MirrorPhase.Of(kind, wanted, MirrorPhase.ContentsOf(found)) : null;
            if (mirror is null && found is null && _mirroring > 0)
                differences = [];
            else if (mirror is not null && found is { Denial: null })
                differences = new[] { differences, [.. Differences(kind, mirror, found)] }.MinBy(each => each.Length)!;
            _mirroring += differences is [] ? 1 : 0;
            findings.Problems.AddRange(differences.Select(each => $"{kind.Label(wanted.Name)}: {each}{Remedy}"));
        }
    }

    /// <summary>The plan pins only the configs that decide which records a topic accepts and keeps.</summary>
    private void CompareInherited(ResourceKind kind, Resource wanted, Resource found)
    {
        foreach ((string key, string value) in wanted.Inherited)
        {
            if (wanted[key] is null && found[key] is null && found.Inherited.GetValueOrDefault(key) is { } other
                && other != value && kind.FindField(key) is { Role: FieldRole.Value } field
                && field.Type.Parse(value) != field.Type.Parse(other))
            {
                _inherited.TryAdd(
                    $"the default of {key} is '{value}' in the source, but '{other}' in the target",
                    kind.Label(wanted.Name));
            }
        }
    }
}
