using System.Collections.Immutable;
using Broker.Metadata;
using Broker.Model;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Protocol.Admin.Protecting;
using Broker.Server.Configuration.Live;
using Broker.Server.Controller;
using Broker.Server.Security;
using Broker.Server.Services;
using Broker.Server.Services.Configs;
using Broker.Server.Services.Protecting;
using static Broker.Protocol.Admin.Protecting.ProposedChange;

namespace Broker.Server.Admin.Protecting;

/// <summary>
/// The dry run: what changes would discard, what uses their resources, and whether a protection refuses them. Every
/// tool shows this result instead of having rules of its own. Thread-safe.
/// </summary>
internal sealed class ChangeReviewer(
    IClusterView cluster, DeletionReviewer deletions, LiveOptions options, Authorizer authorizer)
{
    private const int MaxChanges = 200_000;
    private const int MaxNameLength = 4096;
    private const int MaxWarnings = 10;

    public async Task<ReviewChangesResponse> ReviewAsync(CallContext call, ReviewChangesRequest request)
    {
        IReadOnlyList<ProposedChange> changes = request.Changes;
        if (changes.Count > MaxChanges)
            throw Invalid($"A dry run has at most {MaxChanges} changes.");
        foreach (ProposedChange change in changes)
            Authorize(call, change ?? throw Invalid("A change is null."));
        if (!await cluster.BarrierAsync(call.Timeout, call.Cancellation))
            AdminException.ThrowIfFailed(RefusalCode.Of(ControllerFault.NoController, null));

        ClusterImage image = cluster.Image;
        ConfigImpact impact = ImpactOf(image, changes.Where(each => each.Action == Configure));
        var deleted = await deletions.ReviewAsync(call, image, [.. changes.Where(each => each.Action == Delete)]);
        ILookup<object, string> warnings = WarningsOf(image, [.. changes.Where(each => each.Action == Create)]);
        Lazy<Refusal?> ofDefaults = new(impact.RefuseDefaults);
        return new([.. changes.Select(Review)]);

        ChangeReview Review(ProposedChange change)
        {
            string[] keys = [.. change.Configs?.Keys ?? []];
            switch (change.Action, change.Kind)
            {
                case (Delete, _):
                    return deleted[change];
                case (Purge, _):
                    return ReviewPurge(image, change);
                case (Create, _):
                    return new([], [.. warnings[SubjectOf(change)].Distinct().Take(MaxWarnings)]);
                case (_, ProposedChange.Broker):
                    DiscardedData[] losses = [.. impact.Discards(BrokerOf(change), keys)];
                    return new(losses, [], losses is [] ? null : ofDefaults.Value?.Message);
                default:
                    return new(
                        [.. impact.Discards(change.Name, keys)],
                        [.. change.Configs!.Select(MistakeOf).OfType<string>().Take(MaxWarnings)],
                        impact.Refuse(change.Name, keys)?.Message);
            }
        }
    }

    private static AdminException Invalid(string message) => new(ErrorCode.InvalidRequest, message);

    /// <summary>A value that cannot be read must not look like one that discards nothing.</summary>
    private static string? MistakeOf(KeyValuePair<string, string?> config) =>
        (TopicConfigTable.Find(config.Key) ?? GroupConfigTable.Find(config.Key)) switch
        {
            null => $"'{config.Key}' is not a config, so it was not reviewed",
            var known when config.Value is not null && !known.Allows(known.Normalize(config.Value)) =>
                $"'{config.Key}' must be {known.Allowed}, so its value was not reviewed",
            _ => null,
        };

    private static BrokerId BrokerOf(ProposedChange change) =>
        BrokerConfigRequest.ReadBroker(change.Name, out BrokerId id) is { } problem ? throw Invalid(problem) : id;

    private static ChangeReview ReviewPurge(ClusterImage image, ProposedChange change) => change.Kind == Topic
        ? new([new(DataLoss.OfTopic)], [], RefusalOf(image, change.Name, ProtectionGuard.KeepsRecords))
        : new(
            [new("its waiting and delayed jobs are discarded")],
            [],
            ProtectedNames.HasJobs(image, change.Name)
                ? RefusalOf(image, change.Name, ProtectionGuard.KeepsJobs)
                : null);

    private static string? RefusalOf(ClusterImage image, string name, string consequence) =>
        ProtectedNames.Refuse(image, name, consequence)?.Message;

    private static object SubjectOf(ProposedChange change) => change.Kind == AclEntry
        ? change.Acl!
        : new NameOwner(change.Name, IsHost: change.Kind == VirtualHost);

    private static ILookup<object, string> WarningsOf(ClusterImage image, ProposedChange[] created)
    {
        object[] subjects = Array.ConvertAll(created, SubjectOf);
        IEnumerable<AccessWarning> all = created is [] ? [] : AccessWarnings.Find(
            [.. image.Access.Acls.Union(subjects.OfType<AclBinding>())],
            [.. NameOwner.AllOf(image).Union(subjects.OfType<NameOwner>())]);
        return all.SelectMany(each => each.Causes, (each, cause) => (cause, each.Text))
            .ToLookup(each => each.cause, each => each.Text);
    }

    private ConfigImpact ImpactOf(ClusterImage image, IEnumerable<ProposedChange> changes)
    {
        ILookup<bool, ProposedChange> isOfBroker = changes.ToLookup(each => each.Kind == ProposedChange.Broker);
        ClusterImage after = image;
        foreach (ProposedChange change in isOfBroker[true])
        {
            ImmutableSortedDictionary<string, string> configs = after.ConfigsOf(BrokerOf(change));
            foreach ((string key, string? value) in change.Configs!)
                configs = value is null ? configs.Remove(key) : configs.SetItem(key, value.Trim());
            after = after with { BrokerConfigs = after.BrokerConfigs.SetItem(BrokerOf(change), configs) };
        }

        var impact = new ConfigImpact(options.StaticAt(image), image, after);
        foreach (ProposedChange change in isOfBroker[false])
        {
            impact.Proposed.TryAdd(change.Name, []);
            foreach ((string key, string? value) in change.Configs!)
            {
                TopicConfigDefinition? config = TopicConfigTable.Find(key) ?? GroupConfigTable.Find(key);
                impact.Proposed[change.Name][key] = value is null ? null : config?.Normalize(value) ?? value;
            }
        }

        return impact;
    }

    /// <summary>A review shows no more than these permissions do.</summary>
    private void Authorize(CallContext call, ProposedChange change)
    {
        if (change.Name.Length > MaxNameLength || change.Acl?.ResourceName?.Length > MaxNameLength)
            throw Invalid($"A name in a dry run has at most {MaxNameLength} characters.");
        if (change is { Name: "", Kind: not (ProposedChange.Broker or AclEntry) })
            throw Invalid($"A change of a {change.Kind} needs its name.");
        (AclOperation operation, IEnumerable<Resource> resources) = change switch
        {
            { Action: Delete or Purge, Kind: Topic or Queue } => (AclOperation.Describe, [Resource.Topic(change.Name)]),
            { Action: Configure, Kind: Topic or Queue or Group, Configs: { } configs } => (
                AclOperation.DescribeConfigs,
                configs.Keys.Select(key => GroupConfigTable.Find(key) is not null
                    || (change.Kind == Group && TopicConfigTable.Find(key) is null)
                        ? Resource.Group(change.Name)
                        : Resource.Topic(change.Name)).Distinct()),
            { Action: Configure, Kind: ProposedChange.Broker, Configs: not null } =>
                (AclOperation.DescribeConfigs, [Resource.Cluster]),
            { Action: Create, Kind: VirtualHost or ProposedChange.Team }
                or { Action: Create, Kind: AclEntry, Acl: { Principal: not null, ResourceName: not null } } =>
                (AclOperation.Describe, [Resource.Cluster]),
            _ => throw Invalid(
                "A dry run can delete or purge a topic or queue, configure those, a group or a broker with the given "
                + "configs, and create a vhost, team or acl."),
        };
        foreach (Resource resource in resources)
            AdminException.ThrowIfFailed(authorizer.Denial(call, operation, resource));
    }
}
