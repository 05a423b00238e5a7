using Broker.Protocol;
using Broker.Protocol.Admin;
using Broker.Protocol.Admin.Protecting;

namespace Broker.Client.Administration;

/// <summary>Deletes the topic of a queue with the broker's checks, which Kafka's DeleteTopics request skips.</summary>
internal static class QueueTopicDeletion
{
    /// <returns>False if the topic is not that of a queue. Nothing is deleted then.</returns>
    public static async Task<bool> TryAsync(AdminOperations operations, string name, CancellationToken token)
    {
        string failed = $"topic '{name}' was not deleted";
        if (!await IsQueueAsync(operations, name, failed, token).ConfigureAwait(false))
            return false;
        DeleteQueueRequest request = new(name) { KeepsDeadLetters = true };
        return await operations.TryRunAsync(QueueOperations.Delete, request, failed, token).ConfigureAwait(false)
            is { WasQueue: true };
    }

    private static async Task<bool> IsQueueAsync(
        AdminOperations operations, string name, string failed, CancellationToken token)
    {
        try
        {
            ProposedChange change = new(ProposedChange.Delete, ProposedChange.Topic, name) { SkipsUsage = true };
            return await operations.TryRunAsync(ProtectionOperations.Review, new([change]), failed, token)
                .ConfigureAwait(false) is { Reviews: [{ IsQueue: true }] };
        }
        catch (RequestException e) when (e.Code is ErrorCode.TopicAuthorizationFailed or ErrorCode.InvalidRequest)
        {
            // DeleteTopics reports a missing permission or an invalid name itself.
            return false;
        }
    }
}
