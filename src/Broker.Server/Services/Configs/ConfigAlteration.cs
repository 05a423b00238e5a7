using System.Collections.Immutable;
using Broker.Metadata;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Server.Configuration.Live;
using Broker.Server.Controller;
using Broker.Server.Queues.DeadLetters;
using Broker.Server.Security;
using Microsoft.Extensions.Logging;

namespace Broker.Server.Services.Configs;

/// <summary>
/// Changes the configs of any resource, for AlterConfigs and IncrementalAlterConfigs, on any broker. Each resource gets
/// its own result.
/// </summary>
internal sealed class ConfigAlteration(
    IClusterView cluster,
    IController controller,
    LiveOptions options,
    LoggerConfigs loggers,
    Authorizer authorizer,
    AuditLog audit,
    ILogger logger)
{
    // These requests have no timeout field.
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(10);

    public OrderGuard? Order { private get; init; }

    /// <returns>One result per resource, in order.</returns>
    public async Task<IReadOnlyList<ChangeResult>> AlterAsync(
        CallContext call, IReadOnlyList<ConfigResource> resources, bool validateOnly)
    {
        CancellationToken cancellation = AuditLog.Uncancelled;

        // Names are validated against an image with every change committed before this request. Log levels need no
        // image: they are local, and are needed most when the metadata quorum is down.
        bool isCurrent = resources.All(resource => resource.Type == ConfigResource.BrokerLogger)
            || await cluster.BarrierAsync(Limit, cancellation);
        HashSet<(sbyte, string)> twice =
            DuplicateNames.In(resources.Select(resource => (resource.Type, resource.Name)));
        var answers = new ChangeResult[resources.Count];
        var wishes = ImmutableArray.CreateBuilder<TopicConfigWish>();
        var asked = new List<int>();
        // A new log level may silence the audit log, so it takes effect after this request is audited.
        bool defersLevels = !validateOnly && audit.LogsChanges;
        for (int i = 0; i < answers.Length; i++)
        {
            ConfigResource resource = resources[i];
            Resource guarded = ConfigResource.ProtectedBy(resource.Type, resource.Name);
            if (authorizer.Denial(call, AclOperation.AlterConfigs, guarded) is { } denial)
                answers[i] = denial;
            else if (Objection(resource, twice) is { } objection)
                answers[i] = objection;
            else if (resource.Type == ConfigResource.Broker)
                answers[i] = await AlterBrokerAsync(resource, isCurrent, validateOnly, cancellation);
            else if (resource.Type == ConfigResource.BrokerLogger)
                answers[i] = loggers.Alter(resource, validateOnly || defersLevels);
            else if (resource.Type == ConfigResource.Group)
                answers[i] = await AlterGroupAsync(call, resource, isCurrent, validateOnly, cancellation);
            else if (CheckTopic(call, resource) is { } queue)
                answers[i] = queue;
            else if (Order is not null && await Order.CheckAsync(resource) is { } unfinished)
                answers[i] = unfinished;
            else if (WishOf(resource, isCurrent, out answers[i]) is { } wish)
            {
                wishes.Add(wish);
                asked.Add(i);
            }
        }

        if (wishes.Count > 0)
        {
            ImmutableArray<TopicAnswer> granted = await controller.AlterTopicConfigsAsync(
                wishes.ToImmutable(), validateOnly, Limit, cancellation);
            for (int i = 0; i < granted.Length; i++)
                answers[asked[i]] = ChangeResult.Of(granted[i]);
        }

        for (int i = 0; i < answers.Length && !validateOnly; i++)
            Audit(call, resources[i], answers[i].Code);
        for (int i = 0; i < answers.Length && defersLevels; i++)
        {
            if (resources[i].Type == ConfigResource.BrokerLogger && answers[i].Code == ErrorCode.None)
                answers[i] = loggers.Alter(resources[i], validateOnly: false);
        }

        return Array.ConvertAll(answers, answer => answer.For(call, authorizer));
    }

    /// <summary>
    /// Authorizes and validates a change to a topic or a group on this broker's image, without the metadata leader.
    /// The metadata budget is not checked. Null if the change is valid.
    /// </summary>
    public ChangeResult? Validate(in CallContext call, ConfigResource resource)
    {
        Resource guarded = ConfigResource.ProtectedBy(resource.Type, resource.Name);
        if ((authorizer.Denial(call, AclOperation.AlterConfigs, guarded) ?? Objection(resource, [])) is { } objection)
            return objection;

        ClusterImage image = cluster.Image;
        Plan plan;
        if (resource.Type == ConfigResource.Group)
        {
            if (CheckGroup(call, resource, image) is { } invalid)
                return invalid;
            plan = GroupConfigPlanner.Change(image, SpecOf(call, resource, image));
        }
        else
        {
            if (CheckTopic(call, resource) is { } denial)
                return denial;
            if (WishOf(resource, isCurrent: true, out ChangeResult error) is not { } spec)
                return error;
            plan = TopicConfigPlanner.Change(image, spec, options.At(image).TopicDefaultsFor([]));
        }

        return plan.Refusal is null ? default(ChangeResult?) : plan.Refusal;
    }

    // Values are left out, so that a secret can never reach the log.
    private void Audit(in CallContext call, ConfigResource resource, ErrorCode result)
    {
        Resource guarded = ConfigResource.ProtectedBy(resource.Type, resource.Name);
        string detail = string.Join(", ", resource.Changes.Select(change => $"{change.Operation} {change.Name}"));
        if (guarded == Resource.Cluster)
            detail = $"broker={(resource.Name.Length == 0 ? "all" : resource.Name)} {detail}";
        audit.Changed(call, resource.ReplacesAll ? "ReplaceConfigs" : "AlterConfigs", guarded, result, detail);
    }

    private static (ErrorCode, string?)? Objection(ConfigResource resource, HashSet<(sbyte, string)> twice)
    {
        if (resource.Type is not (ConfigResource.Topic or ConfigResource.Broker or ConfigResource.BrokerLogger
            or ConfigResource.Group))
            return (ErrorCode.InvalidRequest, ConfigResource.UnknownType);
        if (resource is { Type: ConfigResource.Group, Name: "" })
            return (ErrorCode.InvalidRequest, ConfigResource.UnnamedGroup);
        if (twice.Contains((resource.Type, resource.Name)))
            return (ErrorCode.InvalidRequest, "The resource is named twice in the request.");

        HashSet<string> named = [];
        foreach (ConfigChange change in resource.Changes)
        {
            if (!named.Add(change.Name))
                return (ErrorCode.InvalidRequest, $"Config '{change.Name}' is named twice in the request.");
            if (change is { Value: null, Operation: not ConfigOperation.Delete })
                return (ErrorCode.InvalidRequest, $"{change.Name}: a value is required.");
        }

        ConfigChange? unknown = resource.Changes.FirstOrDefault(change => !Enum.IsDefined(change.Operation));
        return unknown is null
            ? null
            : (ErrorCode.InvalidRequest,
                $"{unknown.Name}: unknown operation {(int)unknown.Operation}; use SET (0), DELETE (1), APPEND (2) or "
                + "SUBTRACT (3).");
    }

    private TopicConfigWish? WishOf(ConfigResource resource, bool isCurrent, out ChangeResult answer)
    {
        if (cluster.Image.FindTopic(resource.Name) is not { } topic)
        {
            answer = isCurrent
                ? (ErrorCode.UnknownTopicOrPartition, $"Topic '{resource.Name}' does not exist.")
                : ChangeResult.NoLeader;
            return null;
        }

        answer = (ErrorCode.None, null);
        return new TopicConfigWish(resource.Name, topic.Id, resource.ReplacesAll, resource.Changes);
    }

    private (ErrorCode, string?)? CheckTopic(in CallContext call, ConfigResource topic) =>
        ShareConfigCheck.OfTopic(call, topic.Name, topic.Changes.ToDictionary(c => c.Name, c => c.Value), authorizer);

    private (ErrorCode, string?)? CheckGroup(in CallContext call, ConfigResource group, ClusterImage image) =>
        options.Own.Groups.Streams.Check(group.Changes) is { } excess
            ? (ErrorCode.InvalidConfig, excess)
            : ShareConfigCheck.Of(call, group, options.At(image).Groups.Share, image, authorizer);

    private GroupConfigSpec SpecOf(in CallContext call, ConfigResource group, ClusterImage image) => new(
        group.Name, group.ReplacesAll, DeadLetterOwner.Record(call, group.Changes),
        GroupConfigEntries.Defaults(options.StaticAt(image), image));

    private async Task<ChangeResult> AlterGroupAsync(
        CallContext call, ConfigResource resource, bool isCurrent, bool validateOnly, CancellationToken cancellation)
    {
        if (!isCurrent)
            return ChangeResult.NoLeader;
        ClusterImage image = cluster.Image;
        if (CheckGroup(call, resource, image) is { } invalid)
            return invalid;

        return await controller.AlterGroupConfigsAsync(
            SpecOf(call, resource, image), validateOnly, Limit, cancellation);
    }

    private async Task<ChangeResult> AlterBrokerAsync(
        ConfigResource resource, bool isCurrent, bool validateOnly, CancellationToken cancellation)
    {
        // Kafka returns INVALID_REQUEST for any invalid broker config; INVALID_CONFIG is for topics.
        string? objection = BrokerConfigRequest.Read(resource, options.Own, cluster.Image, out BrokerConfigWish wish);
        if (objection is not null)
            return (ErrorCode.InvalidRequest, objection);
        if (!isCurrent)
            return ChangeResult.NoLeader;

        ChangeResult result = await controller.AlterBrokerConfigsAsync(wish, validateOnly, Limit, cancellation);

        // A successful response has no field that Kafka's tools would print.
        foreach (ConfigChange change in result.Code == ErrorCode.None && !validateOnly ? wish.Changes : [])
        {
            if (change.Operation == ConfigOperation.Set && !DynamicSettings.Find(change.Name)!.HasEffect)
                ConfigLog.HasNoEffect(logger, change.Name);
        }

        return result;
    }
}
