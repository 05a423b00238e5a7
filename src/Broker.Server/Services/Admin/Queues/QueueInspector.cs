using Broker.Model.Acls;
using Broker.Protocol.Admin;
using Broker.Server.Configuration.Live;
using Broker.Server.Controller;
using Broker.Server.Messaging;
using Broker.Server.Security;

namespace Broker.Server.Services.Admin.Queues;

/// <summary>Reports what a share group's coordinator does not know about it. Thread-safe.</summary>
internal sealed class QueueInspector(
    IClusterView cluster, ConsumerRegistry registry, QueueContents contents, LiveOptions options,
    Authorizer authorizer)
{
    private static readonly TimeSpan CountTimeout = TimeSpan.FromSeconds(2);

    public async Task<QueueUsage> DescribeAsync(CallContext call, QueueUsageRequest request)
    {
        AdminException.ThrowIfFailed(authorizer.Denial(call, AclOperation.Describe, Resource.Group(request.Group)));
        Task<QueueReceiver[]> consumers = registry.FindAsync(request.Group);
        long? deadLetters = await CountDeadLettersAsync(call, request.Group);
        return new(await consumers, deadLetters);
    }

    private async Task<long?> CountDeadLettersAsync(CallContext call, string group)
    {
        if (options.Own.Groups.Share.For(group, cluster.Image).DeadLetterTopic is not { } name
            || !authorizer.CanSeeTopic(call, name))
        {
            return null;
        }

        try
        {
            call = call with { IsAuthorized = true, Timeout = CountTimeout };
            return cluster.Image.FindTopic(name) is { } topic
                ? await contents.CountDeadLettersAsync(call, group, topic)
                : 0;
        }
        catch (AdminException)
        {
            // A queue must stay describable during an outage.
            return null;
        }
    }
}
