using System.Diagnostics;
using System.Globalization;
using Broker.Chaos.Clients;
using Broker.Chaos.Clusters;
using Broker.Chaos.Histories;
using Broker.Client;
using Broker.Client.Administration;
using Broker.Client.Groups;
using Broker.Client.Queues;
using Broker.Model;
using Broker.Protocol.Records;
using UnreachableException = Broker.Client.UnreachableException;

namespace Broker.Chaos.Workloads.Queues;

/// <summary>
/// Producers send jobs, some delayed, expiring, urgent or in ordered groups, and the workers of one share group accept,
/// release, reject, renew and abandon them. In the end the queue is drained and its dead letters are read.
/// Workers use the SDK or AMQP.
/// </summary>
/// <param name="inTransactions">Each accept is part of a transaction that writes the job's result.</param>
internal sealed class Share(bool inTransactions = false) : IWorkload
{
    internal const string Topic = "jobs";
    internal const string Group = "workers";

    private const string DeadLetters = "jobs-dead";
    private const int Workers = 6;
    private static readonly TimeSpan StallLimit = TimeSpan.FromMinutes(1);

    private readonly ValueCounter _values = new();
    private readonly KnownOffsets _known = new();
    private bool _isOrdered;

    public string Name => inTransactions ? "share-txn" : "share";

    private int Partitions { get; set; }

    /// <summary>A queue's group has the name of its topic.</summary>
    internal static string GroupOf(Stage stage) => stage.Names.ShareGroup(stage.Library.Links is null ? Group : Topic);

    public async Task PrepareAsync(Stage stage, CancellationToken token)
    {
        Partitions = stage.Library.Links is { ChoosesPartitions: false } ? 1 : 3;
        Keys keys = new(await stage.CreateTopicAsync(stage.Names.Topic(Topic), Partitions, token));
        stage.Recorder.Record(Operation.Nemesis, OperationType.Info, Jobs.Queue, keys);
        await using BrokerClient client = BrokerClient.Create(stage.Library.Connection);
        await client.Admin.CreateTopicAsync(stage.Names.Topic(DeadLetters), stage.TopicWith(1), token);
        if (inTransactions)
            await client.Admin.CreateTopicAsync(stage.Names.Topic(JobResults.Topic), stage.TopicWith(1), token);
        Dictionary<string, string?> configs = new()
        {
            ["share.auto.offset.reset"] = "earliest",
            ["share.record.lock.duration.ms"] = Jobs.LockDuration.TotalMilliseconds
                .ToString(CultureInfo.InvariantCulture),
            ["share.delivery.count.limit"] = "3",
            ["share.retry.backoff.ms"] = "100",
            ["share.session.timeout.ms"] = "10000",
            ["errors.deadletterqueue.topic.name"] = stage.Names.Topic(DeadLetters),
        };
        await client.Queues.ConfigureAsync(GroupOf(stage), configs, token);
        if (stage.Library.Links is null)
        {
            await OrderAsync(stage, client, token);
            return;
        }

        // A group that never reads keeps the finished jobs for the final reads.
        (string topic, string keeper) = (stage.Names.Topic(Topic), stage.Names.Group("keeper"));
        OffsetReset[] start =
            [.. Enumerable.Range(0, Partitions).Select(index => new OffsetReset(new(topic, index), null, Offset.Zero))];
        await client.Groups.ResetAsync(keeper, start, token);
        Dictionary<string, string?> mark = new() { ["broker.queue"] = "true" };
        await client.Configs.AlterAsync(ConfigResourceType.Topic, topic, mark, token);
    }

    public async Task PlayAsync(Stage stage, int client, CancellationToken until)
    {
        Random dice = stage.DiceOf(client);
        if (client < Workers)
        {
            await NewWorker(stage, client, dice).RunAsync(until);
            return;
        }

        await using QueueClient sending = new(stage, _values, _known) { HeadersOf = HeadersOf };
        await stage.TakeTurnsAsync(() => sending.SendAsync(dice.Next(Partitions)), until);
    }

    public async Task ReadBackAsync(Stage stage, CancellationToken token)
    {
        await using BrokerClient client = BrokerClient.Create(stage.Library.Connection);
        using var drained = CancellationTokenSource.CreateLinkedTokenSource(token);
        Task working = Task.WhenAll(
            Enumerable.Range(0, Workers).Select(each => NewWorker(stage, each, dice: null).RunAsync(drained.Token)));
        await WaitUntilDrainedAsync(client, GroupOf(stage), token);
        await drained.CancelAsync();
        await working;
        await ReadDeadLettersAsync(stage, client, token);
        if (stage.Library.Links is not null)
            await NoteEndsAsync(stage, client, token);
        if (inTransactions)
            await JobResults.ReadAsync(stage, client, StallLimit, token);
        await FinalReads.RunAsync(stage, _known.ToDictionary(), token);
    }

    private ShareWorker NewWorker(Stage stage, int number, Random? dice) =>
        new(stage, dice) { TransactionalId = inTransactions ? $"{stage.Names.Prefix}worker-{number}" : null };

    /// <summary>An AMQP sender learns no offsets, so the final reads go to the ends of the logs.</summary>
    private async Task NoteEndsAsync(Stage stage, BrokerClient client, CancellationToken token)
    {
        TopicPartition[] all =
            [.. Enumerable.Range(0, Partitions).Select(index => new TopicPartition(stage.Names.Topic(Topic), index))];
        foreach (var end in await client.Partitions.ListOffsetsAsync(all, StartPosition.Latest, token: token))
            _known.Note(stage.Keys.KeyOf(end.Key), end.Value.Value - 1);
    }

    /// <summary>Not for AMQP, whose workers continue with their prefetched jobs after they release one.</summary>
    private async Task OrderAsync(Stage stage, BrokerClient client, CancellationToken token)
    {
        try
        {
            Dictionary<string, string?> configs = new() { ["share.ordering"] = "group" };
            configs["share.priority.enable"] = "true";
            await client.Queues.ConfigureAsync(GroupOf(stage), configs, token);
        }
        catch (RequestException)
        {
            // Apache Kafka has no such configs, and a deployment's user may lack the permission.
            return;
        }

        _isOrdered = true;
        await stage.NewProcess()
            .DoAsync(Jobs.Order, Nothing.Value, () => Task.FromResult<OperationValue>(Nothing.Value));
    }

    private IEnumerable<KeyValuePair<string, byte[]?>> HeadersOf(long value)
    {
        if (_isOrdered && Jobs.GroupOf(value) is { } group)
            yield return new(QueueHeaders.GroupId, RecordValue.Write(group));
        if (_isOrdered && value % 11 == 0)
            yield return new(QueueHeaders.Priority, RecordValue.Write(value % 10));
        if (Jobs.DelayOf(value) is { } delay)
            yield return new(QueueHeaders.Delay, RecordValue.Write((long)delay.TotalMilliseconds));
        if (Jobs.TimeToLiveOf(value) is { } timeToLive)
            yield return new(QueueHeaders.TimeToLive, RecordValue.Write((long)timeToLive.TotalMilliseconds));
    }

    /// <summary>Gives up when the backlog stops shrinking. The checkers then report the remaining jobs.</summary>
    private async Task WaitUntilDrainedAsync(BrokerClient client, string group, CancellationToken token)
    {
        (long least, long since) = (long.MaxValue, Stopwatch.GetTimestamp());
        while (least > 0 && Stopwatch.GetElapsedTime(since) < StallLimit)
        {
            await Task.Delay(TimeSpan.FromMilliseconds(250), token);
            try
            {
                var progress = await client.Queues.ListOffsetsAsync(group, token);
                long left = progress.Sum(each => (each.Backlog ?? 1) + each.PendingDeadLetters);
                if (progress.Count == Partitions && left < least)
                    (least, since) = (left, Stopwatch.GetTimestamp());
            }
            catch (Exception e) when (e is RequestException or UnreachableException or IOException)
            {
                // The next round asks again.
            }
        }
    }

    private static async Task ReadDeadLettersAsync(Stage stage, BrokerClient client, CancellationToken token)
    {
        ClientProcess process = stage.NewProcess();
        TopicPartition[] partitions = [new(stage.Names.Topic(DeadLetters), 0)];
        string group = GroupOf(stage);
        await using var consumer = client.CreateConsumer<byte[], byte[]>();
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(token);
        limit.CancelAfter(StallLimit);
        try
        {
            await consumer.AssignAsync(partitions, limit.Token);
            var ends = await client.Partitions.ListOffsetsAsync(partitions, StartPosition.Latest, token: limit.Token);
            await foreach (var record in consumer.ReadUntilAsync(ends, limit.Token))
            {
                if (DeadLetter.From(record.Headers) is not { } origin || origin.Group != group)
                    continue;
                await process.DoAsync(
                    origin.Reason == "expired" ? Jobs.Expired : Jobs.DeadLetter,
                    Nothing.Value,
                    () => Task.FromResult<OperationValue>(
                        new Register(stage.Keys.KeyOf(origin.Partition), RecordValue.Read(record.Value))));
            }
        }
        catch (Exception e) when (
            e is RequestException or UnreachableException or IOException
                or OperationCanceledException && !token.IsCancellationRequested)
        {
            await process.DoAsync(Jobs.DeadLetter, Nothing.Value, () => throw new InDoubtException(e.Message, e));
        }
    }
}
