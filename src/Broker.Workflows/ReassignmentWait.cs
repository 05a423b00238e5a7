using Broker.Client;
using Broker.Model;

namespace Broker.Workflows;

/// <summary>Checks how reassignments end. One that is no longer listed may have been cancelled or reverted.</summary>
internal static class ReassignmentWait
{
    public static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500);

    private const int Attempts = 3;

    /// <summary>Waits for a topic's reassignments. Returns null if they gave it the factor, or else why not.</summary>
    public static async Task<string?> ForFactorAsync(
        BrokerClient client, string topic, int factor, Action<string> progress, CancellationToken token)
    {
        for (int reported = 0; ; await Task.Delay(Pause, client.Options.Clock, token))
        {
            int left = (await client.Admin.ListReassignmentsAsync(token)).Count(move => move.Topic == topic);
            if (left == 0)
                break;
            if (left != reported)
                progress($"{topic}: partitions left: {reported = left}");
        }

        return await FindUndoneAsync(client, topic, each => each.Replicas.Count != factor, token) is [var other, ..]
            ? $"{topic}/{other.Index} has {CountText.Of(other.Replicas.Count, "replica")}: its reassignment was "
                + "cancelled or replaced; run this command again"
            : null;
    }

    /// <summary>Asks several times, because the broker that responds may not have applied the end yet.</summary>
    /// <param name="isUndone">Whether a partition lacks the replicas that an ended reassignment was to give it.</param>
    public static async Task<PartitionDescription[]> FindUndoneAsync(
        BrokerClient client, string topic, Func<PartitionDescription, bool> isUndone, CancellationToken token)
    {
        for (int attempt = 1; ; await Task.Delay(attempt++ * Pause, client.Options.Clock, token))
        {
            TopicDescription described = await client.Admin.DescribeTopicAsync(topic, token);
            PartitionDescription[] undone = [.. described.Partitions.Where(isUndone)];
            if (undone is [] || attempt == Attempts)
                return undone;
        }
    }
}
