using Broker.Client.Queues;
using Broker.Protocol;
using Broker.Protocol.Admin;
using Broker.Protocol.Admin.Protecting;

namespace Broker.Client.Administration;

/// <summary>Deletes the topic of a queue with the broker's checks, which Kafka's DeleteTopics request skips.</summary>
internal static class QueueTopicDeletion
{
    /// <returns>False if the topic is not that of a queue. Nothing is deleted then.</returns>
    public static async Task<bool> TryAsync(AdminClient admin, string name, CancellationToken token)
    {
        string failed = $"topic '{name}' was not deleted";
        if (!await IsQueueAsync(admin, name, failed, token).ConfigureAwait(false))
            return false;

        // A broker of 1.4.0 also deletes the dead-letter topic, but refuses while it has waiting dead letters.
        DeleteQueueRequest request = new(name) { KeepsDeadLetters = true };
        return (await admin.Operations.RunAsync(QueueOperations.Delete, request, failed, token).ConfigureAwait(false))
            .WasQueue;
    }

    private static async Task<bool> IsQueueAsync(AdminClient admin, string name, string failed, CancellationToken token)
    {
        try
        {
            ProposedChange change = new(ProposedChange.Delete, ProposedChange.Topic, name) { SkipsUsage = true };
            ReviewChangesResponse? response = await admin.Operations
                .TryRunAsync(ProtectionOperations.Review, new([change]), failed, token).ConfigureAwait(false);
            return response is { Reviews: [var review] } && (review.IsQueue
                ?? (await admin.DescribeTopicConfigsAsync(name, token).ConfigureAwait(false))
                    .GetValueOrDefault(QueueClient.QueueConfig) == "true");
        }
        catch (RequestException e) when (e.Code is ErrorCode.TopicAuthorizationFailed or ErrorCode.InvalidRequest
            or ErrorCode.UnknownTopicOrPartition or ErrorCode.InvalidTopicException)
        {
            // DeleteTopics reports a missing permission, a missing topic or an invalid name itself.
            return false;
        }
    }
}
