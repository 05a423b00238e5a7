using System.Diagnostics;
using System.Text;
using Broker.Client;
using Broker.Model;
using UnreachableException = Broker.Client.UnreachableException;

namespace Broker.Cli.Commands.Dev;

/// <summary>
/// Writes numbered records to one partition and reads them back. A read always ends at an acknowledged offset, never
/// at a reported log end, so an unavailable or stale broker delays the verdict and cannot change it.
/// </summary>
internal sealed class PartitionLoad(BrokerClient client, TopicPartition partition)
{
    // Bounds the ledger's memory and the topic's size if the load is left running.
    private const int MaxRecords = 200_000;
    private const int BatchRecords = 10;

    private static readonly TimeSpan WriteInterval = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan ReadInterval = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan StallTimeout = TimeSpan.FromSeconds(5);
    private static readonly ProducerOptions Writing = new() { DeliveryTimeout = StallTimeout };
    private static readonly ConsumerOptions Reading = new() { OffsetReset = OffsetResetPolicy.Earliest };

    private readonly string _run = $"{Guid.NewGuid():N}"[..8];
    private long _sequence;

    public LoadLedger Ledger { get; } = new();

    /// <summary>The longest time from sending to the next acknowledgement, including failed attempts.</summary>
    public double SlowestWriteMs { get; private set; }

    /// <summary>Why writes or reads currently fail, or null.</summary>
    public string? Error { get; private set; }

    /// <summary>Runs until stopped or until the record limit.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        Task writing = WriteAsync(stop);
        while (await Task.WhenAny(writing, Task.Delay(ReadInterval, CancellationToken.None)) != writing)
        {
            if (Ledger.Unchecked() is [.., var last] writes)
                await TryAsync(() => CheckAsync(writes, last.Offset, stop));
        }

        await writing;
    }

    /// <summary>Rereads every acknowledged record, up to a new marker. Retries through outages.</summary>
    public async Task VerifyAsync(CancellationToken token)
    {
        List<LoadLedger.Write> writes = Ledger.All();
        while (writes.Count > 0 && !await TryAsync(RereadAsync))
            await Task.Delay(ReadInterval, token);
        Error = null;

        async Task RereadAsync()
        {
            token.ThrowIfCancellationRequested();
            await using Producer producer = client.CreateProducer(Writing);
            RecordPosition marker = await producer.SendAsync(RecordOf("marker", "{}"u8.ToArray()), token);
            await CheckAsync(writes, marker.Offset.Value, token);
        }
    }

    private async Task WriteAsync(CancellationToken stop)
    {
        await using Producer producer = client.CreateProducer(Writing);
        var waiting = new Stopwatch();
        while (!stop.IsCancellationRequested && _sequence < MaxRecords)
        {
            waiting.Start();
            var batch = Enumerable.Range(0, BatchRecords).Select(_ => Send(_sequence++)).ToList();
            bool succeeded = false;
            foreach ((long sequence, Task<RecordPosition> sent) in batch)
                succeeded |= await TryAsync(async () => Ledger.Acknowledge(new((await sent).Offset.Value, sequence)));

            SlowestWriteMs = Math.Max(SlowestWriteMs, waiting.Elapsed.TotalMilliseconds);
            if (succeeded)
                waiting.Reset();
            await Task.Delay(WriteInterval, CancellationToken.None);
        }

        (long, Task<RecordPosition>) Send(long sequence) =>
            (sequence, producer.SendAsync(RecordOf($"{sequence}", ValueOf(sequence)), CancellationToken.None));
    }

    private async Task CheckAsync(List<LoadLedger.Write> writes, long lastOffset, CancellationToken token)
    {
        using var stalled = CancellationTokenSource.CreateLinkedTokenSource(token);
        stalled.CancelAfter(StallTimeout);
        await using Consumer consumer = client.CreateConsumer(Reading);
        var start = StartPosition.At(new Offset(Math.Min(lastOffset, writes.Min(write => write.Offset))));
        await consumer.AssignAsync(
            new Dictionary<TopicPartition, StartPosition> { [partition] = start }, stalled.Token);

        HashSet<LoadLedger.Write> found = [];
        await foreach (ConsumedRecord record in consumer.ReadAsync(stalled.Token))
        {
            stalled.CancelAfter(StallTimeout);
            if (long.TryParse(record.Key, out long sequence) && ValueOf(sequence).AsSpan().SequenceEqual(record.Value))
                found.Add(new(record.Offset.Value, sequence));
            if (record.Offset.Value >= lastOffset)
            {
                Ledger.Check(writes, found);
                return;
            }
        }
    }

    private async Task<bool> TryAsync(Func<Task> action)
    {
        try
        {
            await action();
            Error = null;
            return true;
        }
        catch (Exception failure)
            when (failure is RequestException or UnreachableException or IOException or TimeoutException)
        {
            Error = failure.Message;
            return false;
        }
        catch (OperationCanceledException)
        {
            return false;
        }
    }

    private byte[] ValueOf(long sequence) => Encoding.UTF8.GetBytes($$"""{"run":"{{_run}}","sequence":{{sequence}}}""");

    private ProducerRecord RecordOf(string key, byte[] value) => new()
    {
        Topic = partition.Topic,
        Partition = partition.Partition,
        Key = Encoding.UTF8.GetBytes(key),
        Value = value,
    };
}
