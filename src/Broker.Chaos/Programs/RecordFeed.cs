using Broker.Chaos.Clusters;
using Broker.Chaos.Histories;
using Broker.Chaos.Runs;
using Broker.Chaos.Workloads;
using Broker.Client;
using Broker.Model;

namespace Broker.Chaos.Programs;

/// <summary>
/// Writes numbered records to a program's input, with one client per partition, and reads its committed output. The
/// writes are a workload like any other, so a loss by the brokers is distinguished from one by the program.
/// </summary>
/// <param name="throttles">Whether the rate falls to that of a slower program.</param>
internal sealed class RecordFeed(Pipeline pipeline, int partitions, bool throttles) : IWorkload
{
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(200);

    private readonly KnownOffsets _known = new();
    private readonly long[] _positions = new long[partitions];

    public string Name => "the input feed";

    public RecordLedger Ledger { get; } = new(partitions);

    public RunMonitor? Monitor { get; set; }

    // ProgramTest creates the topics, because they must exist before the program starts.
    public Task PrepareAsync(Stage stage, CancellationToken token) => Task.CompletedTask;

    public async Task PlayAsync(Stage stage, int client, CancellationToken until)
    {
        await using QueueClient writer = new(stage, new ValueCounter(), _known);
        await stage.TakeTurnsAsync(
            () => throttles && Ledger.IsThrottled(client, Monitor!.Now)
                ? Task.CompletedTask
                : SendAsync(writer, client, isWarmUp: false),
            until);
    }

    /// <summary>Sends records to each partition.</summary>
    public async Task SendToAllAsync(Stage stage, bool isWarmUp, int each = 1)
    {
        await using QueueClient writer = new(stage, new ValueCounter(), _known);
        for (int sent = 0; sent < partitions * each; sent++)
            await SendAsync(writer, sent % partitions, isWarmUp);
    }

    public Task ReadBackAsync(Stage stage, CancellationToken token) =>
        FinalReads.RunAsync(stage, _known.ToDictionary(), token);

    /// <summary>Reads the output from where the last call ended, until the token is cancelled.</summary>
    /// <param name="stopsAtEnd">Also return at the last stable offsets.</param>
    /// <returns>Whether it reached them.</returns>
    public async Task<bool> ReadOutputAsync(ClientOptions connection, bool stopsAtEnd, CancellationToken until)
    {
        do
        {
            try
            {
                await ReadAsync(connection, stopsAtEnd, until);
                return true;
            }
            catch (Exception failure) when (failure is RequestException or IOException or OperationCanceledException)
            {
                // A new consumer continues at the same positions.
            }
        }
        while (await Deadline.SleepAsync(RetryInterval, until));

        return false;
    }

    private async Task ReadAsync(ClientOptions connection, bool stopsAtEnd, CancellationToken token)
    {
        await using BrokerClient client = BrokerClient.Create(connection);
        await using Consumer consumer = client.CreateConsumer(new() { Isolation = Isolation.ReadCommitted });
        Dictionary<TopicPartition, StartPosition> from = Enumerable.Range(0, partitions).ToDictionary(
            index => new TopicPartition(pipeline.Output, index), index => StartPosition.At(new(_positions[index])));
        await consumer.AssignAsync(from, token);
        IReadOnlyDictionary<TopicPartition, Offset>? ends = stopsAtEnd
            ? await client.Partitions.ListOffsetsAsync(from.Keys, StartPosition.Latest, Isolation.ReadCommitted, token)
            : null;
        await foreach (var record in ends is null ? consumer.ReadAsync(token) : consumer.ReadUntilAsync(ends, token))
        {
            int partition = record.Partition.Partition;
            _positions[partition] = record.Offset.Value + 1;
            Ledger.Receive(pipeline.Ids.Find(record), partition, Monitor!.Now, () => RecordIds.Describe(record));
        }
    }

    // The input topic is the first to get keys, so each key is its partition's number.
    private async Task SendAsync(QueueClient writer, int partition, bool isWarmUp)
    {
        long id = Ledger.Send(partition, Monitor!.Now, isWarmUp);
        if (await writer.SendAsync(partition, id) == OperationType.Ok)
            Ledger.Acknowledge(id);
    }
}
