using Broker.Client.Queues;
using Broker.Model;
using Broker.Protocol;

namespace Broker.Client.Fallbacks;

/// <summary>
/// Throws unless a queue has no unfinished jobs and no dead letters that were not redriven. Neither stale metadata nor
/// a record that moves between the two topics during the check makes the queue look empty.
/// </summary>
internal sealed class EmptyQueueCheck(BrokerClient client, string name, string deadLetterTopic, CancellationToken token)
{
    private string Failed => $"queue '{name}' was not deleted";

    public async Task RunAsync()
    {
        ILookup<string, TopicPartition> partitions = await ListPartitionsAsync().ConfigureAwait(false);

        // A record is written to its new topic before it leaves the old one. So the redrive position is read before
        // the jobs, and the end of the dead letters after them.
        TopicPartition[] dead = [.. partitions[deadLetterTopic]];
        long[] firstDeadLetters = await FindFirstDeadLettersAsync(dead).ConfigureAwait(false);
        long jobs = await CountJobsAsync(partitions[name]).ConfigureAwait(false);
        long deadLetters = await CountFromAsync(dead, firstDeadLetters).ConfigureAwait(false);
        if (jobs + deadLetters > 0)
        {
            throw new RequestException(
                ErrorCode.PolicyViolation,
                Failed,
                $"it has {CountText.Of(jobs, "unfinished job")} and {CountText.Of(deadLetters, "dead letter")}; "
                + "finish them, or discard them with the force option");
        }
    }

    private async Task<long> CountJobsAsync(IEnumerable<TopicPartition> partitions)
    {
        QueueProgress[] progress = [.. await client.Queues.ListOffsetsAsync(name, token).ConfigureAwait(false)];
        if (Array.Find(progress, each => each.Error is not null) is { } unknown)
            throw new RequestException(ErrorCode.LeaderNotAvailable, Failed, $"{unknown.Partition}: {unknown.Error}");

        // A broker with stale metadata reports no backlog for a new partition or a converted topic. All records of
        // such a partition count as jobs.
        TopicPartition[] unreported =
            [.. partitions.Except(progress.Where(each => each.Backlog is not null).Select(each => each.Partition))];
        long[] starts = await FindOffsetsAsync(unreported, StartPosition.EarliestTimestamp).ConfigureAwait(false);
        return progress.Sum(each => each.Backlog ?? 0) + await CountFromAsync(unreported, starts).ConfigureAwait(false);
    }

    private async Task<long[]> FindFirstDeadLettersAsync(TopicPartition[] partitions)
    {
        long[] starts = await FindOffsetsAsync(partitions, StartPosition.EarliestTimestamp).ConfigureAwait(false);

        // Without dead letters, the caller needs no permission for the redrive's group.
        if (await CountFromAsync(partitions, starts).ConfigureAwait(false) == 0)
            return starts;

        var redriven = await client.Groups.ListOffsetsAsync(Redrive.IdOf(name), token).ConfigureAwait(false);
        return [.. partitions.Zip(starts, (each, start) => Math.Max(start, redriven.GetValueOrDefault(each).Value))];
    }

    private async Task<long> CountFromAsync(TopicPartition[] partitions, long[] starts) =>
        (await FindOffsetsAsync(partitions, StartPosition.LatestTimestamp).ConfigureAwait(false))
            .Zip(starts, (end, start) => Math.Max(0, end - Math.Max(0, start))).Sum();

    /// <returns>-1 for a partition that was deleted during the check.</returns>
    private Task<long[]> FindOffsetsAsync(TopicPartition[] partitions, long timestamp) => Task.WhenAll(
        partitions.Select(
            each => client.PartitionClient.FindOffsetAsync(each, timestamp, () => IsGoneAsync(each), token)));

    private async Task<bool> IsGoneAsync(TopicPartition partition) =>
        !(await ListPartitionsAsync().ConfigureAwait(false))[partition.Topic].Contains(partition);

    private Task<ILookup<string, TopicPartition>> ListPartitionsAsync() =>
        client.AdminClient.ListCurrentPartitionsAsync([name, deadLetterTopic], token);
}
