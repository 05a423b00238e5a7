using Broker.Metadata;
using Broker.Model;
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
    IClusterView cluster, QueueNames names, ConsumerRegistry registry, QueueContents contents,
    LiveOptions options, SoleConsumers soleConsumers, ShareStates states, Authorizer authorizer)
{
    private static readonly TimeSpan CountTimeout = TimeSpan.FromSeconds(2);

    public async Task<QueueUsage> DescribeAsync(CallContext call, QueueUsageRequest request)
    {
        AdminException.ThrowIfFailed(authorizer.Denial(call, AclOperation.Describe, Resource.Group(request.Group)));
        Task<QueueReceiver[]> consumers = registry.FindAsync(request.Group);
        if (request.OnlyConsumers)
            return new(await consumers, null);

        // A transient queue has no group, so the configs and dead letters under its name are not its own.
        if ((await names.ResolveAsync(call, new(request.Group))).Kind.IsInMemory)
            return new(await consumers, null);
        QueueImage queue = cluster.Image.GroupOf(request.Group);
        Task<ActiveConsumer?> active = soleConsumers.DescribeAsync(request.Group);
        Task<QueueReader[]> readers = FindReadersAsync(call, queue);
        long? deadLetters = await CountDeadLettersAsync(call, queue);
        return new(await consumers, deadLetters)
        {
            Policies = DescribePolicies(call, queue),
            ActiveConsumer = await active,
            Readers = await readers,
        };
    }

    // The owner of a queue must know who reads it, although the group belongs to another team.
    private async Task<QueueReader[]> FindReadersAsync(CallContext call, QueueImage queue)
    {
        if (!queue.Kind.OwnsTopic)
            return [];
        bool isOwner = authorizer.Allows(call, AclOperation.Delete, Resource.Topic(queue.Name));
        PartitionId[] ids = QueueContents.IdsOf(queue.Topic!);
        return
        [
            .. from state in await states.DescribeAsync(queue.Name, ids, CountTimeout, default)
               let reader = state.SlowestReader
               where reader is not null
               group reader.Jobs by reader.Group into jobs
               let isVisible = isOwner || authorizer.Allows(call, AclOperation.Describe, Resource.Group(jobs.Key))
               select new QueueReader(isVisible ? jobs.Key : null, jobs.Sum()),
        ];
    }

    private QueuePolicies? DescribePolicies(CallContext call, QueueImage queue)
    {
        if (!authorizer.Allows(call, AclOperation.DescribeConfigs, Resource.Group(queue.Name))
            || (queue.Kind.OwnsTopic
                && !authorizer.Allows(call, AclOperation.DescribeConfigs, Resource.Topic(queue.Name))))
        {
            return null;
        }

        QueueRules config = options.At(cluster.Image).Groups.Share.For(queue);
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

    private async Task<long?> CountDeadLettersAsync(CallContext call, QueueImage queue)
    {
        if (queue.WaitingLetters is not { } name || !authorizer.CanSeeTopic(call, name))
            return null;

        if (cluster.Image.FindTopic(name) is not { } topic)
            return 0;

        // A queue must stay describable during an outage.
        call = call with { IsAuthorized = true, Timeout = CountTimeout };
        Task<long> count = contents.CountDeadLettersAsync(call, queue.Name, topic);
        return await count.FailureAsync() is null ? await count : null;
    }
}
