using Broker.Client;
using Broker.Client.Queues;
using Broker.Metadata;

namespace Broker.Testing.Waits;

/// <summary>Finds the unfinished jobs of a queue or share group.</summary>
internal sealed class QueueCheck(TestCluster cluster, BrokerClient client, string name, string virtualHost)
{
    public async Task<string?> FindObstacleAsync(CancellationToken token)
    {
        QueueImage? declared = cluster.NewestImage?.FindQueue(virtualHost, name);
        if (declared is { Kind.IsInMemory: true })
            throw new ArgumentException($"Queue '{name}' is transient, and has no job count. Make it durable.");
        if (declared is null && virtualHost != "/")
            return $"virtual host '{virtualHost}' has no such queue";

        string group = declared?.Name ?? name;
        IReadOnlyList<QueueProgress> partitions =
            await client.Queues.ListOffsetsAsync(group, token).ConfigureAwait(false);
        if (partitions.Count == 0)
            return "it does not exist";

        string[] unfinished = [.. partitions.Select(Describe).OfType<string>()];
        return unfinished.Length == 0 ? null : string.Join("; ", unfinished);
    }

    private static string? Describe(QueueProgress progress) => progress switch
    {
        { Error: { } error } => $"{progress.Partition}: {error}",
        { DeadLetterError: { } error } => $"{progress.Partition} cannot write its dead letters: {error}",
        { Backlog: 0, PendingDeadLetters: 0 } => null,
        { Backlog: null } => $"{progress.Partition} has not been fetched from",
        _ => $"{progress.Partition} has {progress.Backlog} unfinished job(s), of which {progress.InFlight} are in "
            + $"flight and {progress.Delayed} delayed",
    };
}
