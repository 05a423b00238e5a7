using Broker.Metadata;
using Broker.Model;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Server.Configuration;
using Broker.Server.Configuration.Live;
using Broker.Server.Controller;
using Broker.Server.Security;
using Broker.Server.Services.Access;
using Broker.Server.Services.Configs;

namespace Broker.Server.Services;

/// <summary>Creates, extends and deletes topics, on any broker. Results are in request order. Thread-safe.</summary>
internal sealed class TopicService(
    IClusterView cluster,
    IController controller,
    LiveOptions options,
    RandomIds ids,
    QuotaLimiter quotas,
    Authorizer authorizer,
    AuditLog audit)
{
    public OrderGuard? Order { private get; init; }

    private BrokerOptions Options => options.At(cluster.Image);

    /// <summary>Assigns the topic ids, and returns when all partitions have leaders.</summary>
    public async Task<ChangeResult[]> CreateAsync(CallContext call, IReadOnlyList<TopicWish> topics, bool validateOnly)
    {
        HashSet<string> twice = DuplicateNames.In(topics.Select(topic => topic.Name));
        var mutations = new PartitionMutations(quotas, call, validateOnly);
        ChangeResult[] results = await ChangeResult.OfBatchAsync(
            topics,
            topic => CheckCreation(call, topic, twice.Contains(topic.Name)) ?? RefuseIfCutOff()
                ?? mutations.Admit(NewPartitionsOf(topic)),
            valid => controller.CreateTopicsAsync(
                [.. valid.Select(topic => Charge(call, topic) with { Id = ids.NewTopicId() })],
                validateOnly,
                call.Timeout,
                AuditLog.Uncancelled));
        mutations.Charge(results);
        for (int i = 0; i < results.Length && !validateOnly; i++)
            audit.Changed(call, "CreateTopic", Resource.Topic(topics[i].Name), results[i].Code);
        return Array.ConvertAll(results, each => each.For(call, authorizer));
    }

    /// <summary>The user whom the budgets charge. Null without authentication, and for a broker's own work.</summary>
    public static string? ChargedPrincipal(in CallContext call) =>
        call.Principal == Principal.Anonymous || call is { IsAuthorized: true, Address: "" }
            ? null
            : call.Principal.ToString();

    /// <summary>Charges a new topic to the caller. A restore has made that decision itself.</summary>
    public static TopicWish Charge(in CallContext call, TopicWish topic) =>
        topic.Purpose == TopicPurpose.Restore ? topic : topic with { Principal = ChargedPrincipal(call) };

    /// <summary>Throws if topics that are valid one by one exceed a team's limit together.</summary>
    public async Task CheckTeamLimitsAsync(CallContext call, IReadOnlyList<TopicWish> topics)
    {
        if (topics.Count(topic => cluster.Image.TeamsOf(topic.Name).Any()) < 2)
            return;
        foreach (ChangeResult result in await CreateAsync(call, topics, validateOnly: true))
        {
            if (result.IsAtTeamLimit)
                throw new AdminException(result);
        }
    }

    /// <summary>The checks of a creation that need no metadata leader. Null if they pass.</summary>
    public (ErrorCode Code, string? Message)? CheckCreation(in CallContext call, TopicWish topic, bool isNamedTwice) =>
        Denial(call, AclOperation.Create, topic.Name) ?? OfOtherCreator(call, topic.Name)
        ?? Rejection(topic, isNamedTwice)
        ?? ShareConfigCheck.OfTopic(call, topic.Name, topic.Configs.IsDefault ? [] : topic.Configs, authorizer);

    public async Task<ChangeResult[]> CreatePartitionsAsync(
        CallContext call, IReadOnlyList<PartitionsWish> topics, bool validateOnly)
    {
        HashSet<string> twice = DuplicateNames.In(topics.Select(each => each.Topic));
        topics = [.. topics.Select(each => each with { Principal = ChargedPrincipal(call) })];
        var mutations = new PartitionMutations(quotas, call, validateOnly);
        ChangeResult[] results = await ChangeResult.OfBatchAsync(
            topics,
            each => twice.Contains(each.Topic)
                ? (ErrorCode.InvalidRequest, $"Topic '{each.Topic}' is named twice in the request.")
                : authorizer.Denial(call, AclOperation.Alter, Resource.Topic(each.Topic)) ?? RefuseIfCutOff()
                    ?? mutations.Admit(Math.Max(each.Total, 0) - CountPartitions(each.Topic) ?? 0),
            async valid => await controller.CreatePartitionsAsync(
                Order is null ? valid : await Order.MarkAsync(valid),
                validateOnly,
                call.Timeout,
                AuditLog.Uncancelled));
        mutations.Charge(results);
        for (int i = 0; i < results.Length && !validateOnly; i++)
        {
            audit.Changed(
                call, "CreatePartitions", Resource.Topic(topics[i].Topic), results[i].Code, $"total={topics[i].Total}");
        }

        return results;
    }

    /// <returns>Each topic, with both name and id if the caller may delete it, and its result.</returns>
    public async Task<IEnumerable<(TopicRef Topic, ChangeResult Result)>> DeleteAsync(
        CallContext call, IReadOnlyList<TopicRef> topics)
    {
        // Names are resolved in an image that has every topic created before this call.
        bool isCurrent = await cluster.BarrierAsync(call.Timeout, call.Cancellation);
        Deletion[] deletions = [.. topics.Select(topic => Resolve(call, topic, isCurrent))];
        HashSet<TopicId> twice = DuplicateNames.In(deletions.Select(each => each.Topic.Id).Where(id => !id.IsEmpty));
        var mutations = new PartitionMutations(quotas, call, validateOnly: false);
        ChangeResult[] results = await ChangeResult.OfBatchAsync(
            deletions,
            each => twice.Contains(each.Topic.Id)
                ? (ErrorCode.InvalidRequest, "The topic is named twice.")
                : each.Error ?? mutations.Admit(CountPartitions(each.Topic.Name!) ?? 0),
            valid => controller.DeleteTopicsAsync(
                [.. valid.Select(each => each.Topic.Id)], call.Timeout, AuditLog.Uncancelled));
        mutations.Charge(results);
        for (int i = 0; i < results.Length; i++)
        {
            if (results[i].Decision is not null)
                audit.Changed(call, "DeleteTopic", Resource.Topic(deletions[i].Topic.Name!), results[i].Code);
        }

        return deletions.Select(each => each.Topic).Zip(results.Select(each => each.For(call, authorizer)));
    }

    private int? CountPartitions(string topic) => cluster.Image.FindTopic(topic)?.Partitions.Count;

    private int NewPartitionsOf(TopicWish topic) => CountPartitions(topic.Name) is not null ? 0
        : !topic.Assignments.IsDefaultOrEmpty ? topic.Assignments.Length
        : topic.Partitions == -1 ? Options.Topics.Partitions
        : topic.Partitions;

    // Unlike a timeout, this error makes clients look for the controller again.
    private (ErrorCode Code, string? Message)? RefuseIfCutOff() =>
        cluster.BeyondSplit.Count > 0 ? (ErrorCode.NotController, RefusalCode.CutOff) : null;

    private Deletion Resolve(in CallContext call, TopicRef wanted, bool isCurrent)
    {
        if ((wanted.Name is null) == wanted.Id.IsEmpty)
            return new(wanted, (ErrorCode.InvalidRequest, "Give either a name or an id."));

        TopicImage? topic = wanted.In(cluster.Image);
        if ((wanted.Name ?? topic?.Name) is { } name
            && Denial(call, AclOperation.Delete, name, isNameKnown: wanted.Name is not null) is { } denial)
        {
            return new(wanted, denial);
        }

        if (RefuseIfCutOff() is { } refusal)
            return new(wanted, refusal);
        if (topic is not null)
            return new(new TopicRef(topic.Name, topic.Id), null);

        ErrorCode error = isCurrent ? wanted.UnknownCode : ErrorCode.RequestTimedOut;
        return new(wanted, (error, ErrorText.MessageFor(error)));
    }

    /// <summary>Create or Delete on the cluster covers every topic.</summary>
    public (ErrorCode Code, string? Message)? Denial(
        in CallContext call, AclOperation operation, string topic, bool isNameKnown = true) =>
        authorizer.Allows(call, operation, Resource.Cluster)
            ? null
            : authorizer.Denial(call, operation, Resource.Topic(topic), isNameKnown);

    /// <summary>A temporary name identifies its creator, so no other user may create it.</summary>
    private (ErrorCode Code, string? Message)? OfOtherCreator(in CallContext call, string topic) =>
        TemporaryNames.IsOfOther(topic, call.Principal)
            ? authorizer.Denial(call, AclOperation.Read, Resource.Topic(topic))
            : null;

    private static (ErrorCode Code, string? Message)? Rejection(TopicWish topic, bool isNamedTwice)
    {
        if (isNamedTwice)
            return (ErrorCode.InvalidRequest, $"Topic '{topic.Name}' is named twice in the request.");

        if (topic.Name == ClusterService.MetadataTopic)
            return (ErrorCode.InvalidRequest, $"The name '{topic.Name}' is reserved for the metadata log.");

        return InternalTopics.IsInternal(topic.Name)
            ? (ErrorCode.InvalidTopicException, "The topic is internal: it is created when it is first needed.")
            : null;
    }

    private sealed record Deletion(TopicRef Topic, (ErrorCode Code, string? Message)? Error);
}
