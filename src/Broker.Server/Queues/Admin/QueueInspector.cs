using Broker.Metadata;
using Broker.Model.Acls;
using Broker.Protocol.Admin;
using Broker.Server.Configuration;
using Broker.Server.Configuration.Live;
using Broker.Server.Controller;
using Broker.Server.Queues.Messaging;
using Broker.Server.Queues.Services;
using Broker.Server.Security;
using Broker.Server.Services;

namespace Broker.Server.Queues.Admin;

/// <summary>Reports what a share group's coordinator does not know about it. Thread-safe.</summary>
internal sealed class QueueInspector(
    IClusterView cluster, ConsumerRegistry registry, QueueContents contents, LiveOptions options,
    SoleConsumers soleConsumers, ShareStates states, Authorizer authorizer)
{
    private static readonly TimeSpan CountTimeout = TimeSpan.FromSeconds(2);

    public async Task<QueueUsage> DescribeAsync(CallContext call, QueueUsageRequest request)
    {
        AdminException.ThrowIfFailed(authorizer.Denial(call, AclOperation.Describe, Resource.Group(request.Group)));
        Task<QueueReceiver[]> consumers = registry.FindAsync(request.Group);
        if (request.OnlyConsumers)
            return new(await consumers, null);
        Task<ActiveConsumer?> active = FindActiveAsync(request.Group);
        Task<QueueReader[]> readers = FindReadersAsync(call, request.Group);
        long? deadLetters = await CountDeadLettersAsync(call, request.Group);
        return new(await consumers, deadLetters)
        {
            Policies = DescribePolicies(call, request.Group),
            ActiveConsumer = await active,
            Readers = await readers,
        };
    }

    private async Task<ActiveConsumer?> FindActiveAsync(string queue) =>
        await soleConsumers.DescribeAsync(queue) is { ClientId: { } client } sole
            ? new(client, sole.Host ?? "", sole.IsExclusive)
            : null;

    // The owner of a queue must know who reads it, although the group belongs to another team.
    private async Task<QueueReader[]> FindReadersAsync(CallContext call, string name)
    {
        if (cluster.Image.FindTopic(name) is not { Settings.IsQueue: true } queue)
            return [];
        bool isOwner = authorizer.Allows(call, AclOperation.Delete, Resource.Topic(name));
        return
        [
            .. from state in await states.DescribeAsync(name, QueueContents.IdsOf(queue), CountTimeout, default)
               let reader = state.SlowestReader
               where reader is not null
               group reader.Jobs by reader.Group into jobs
               let isVisible = isOwner || authorizer.Allows(call, AclOperation.Describe, Resource.Group(jobs.Key))
               select new QueueReader(isVisible ? jobs.Key : null, jobs.Sum()),
        ];
    }

    private QueuePolicies? DescribePolicies(CallContext call, string group)
    {
        ClusterImage image = cluster.Image;
        TopicSettings? queue = image.FindTopic(group) is { Settings.IsQueue: true } topic ? topic.Settings : null;
        if (!authorizer.Allows(call, AclOperation.DescribeConfigs, Resource.Group(group))
            || (queue is not null && !authorizer.Allows(call, AclOperation.DescribeConfigs, Resource.Topic(group))))
        {
            return null;
        }

        QueueRules config = options.At(image).Groups.Share.For(group, image);
        return new()
        {
            TtlMs = config.TtlMs,
            MaxLength = config.MaxLength,
            Overflow = config.ShownOverflow == Overflow.DropOldest
                ? QueuePolicies.DropOldest
                : QueuePolicies.Reject,
            UnusedExpiryMs = config.ExpiresMs,
            SingleActiveConsumer = config.HasSingleActiveConsumer,
            ConsumerTimeoutMs = (long?)config.ConsumerTimeout?.TotalMilliseconds,
            RetryOvertaking = config.OvertakesRetries,
        };
    }

    private async Task<long?> CountDeadLettersAsync(CallContext call, string group)
    {
        QueueRules rules = options.Own.Groups.Share.For(group, cluster.Image);
        if (DeadLetterTopics.Find(group, rules, cluster.Image) is not { } name || !authorizer.CanSeeTopic(call, name))
            return null;

        try
        {
            call = call with { IsAuthorized = true, Timeout = CountTimeout };

            // An exactly-once handler of a topic writes its dead letters in transactions.
            bool isQueue = cluster.Image.FindTopic(group) is { Settings.IsQueue: true };
            return cluster.Image.FindTopic(name) is { } topic
                ? await contents.CountDeadLettersAsync(call, group, topic, readsFirstPage: !isQueue)
                : 0;
        }
        catch (AdminException)
        {
            // A queue must stay describable during an outage.
            return null;
        }
    }
}
