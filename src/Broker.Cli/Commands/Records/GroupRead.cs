using Broker.Cli.Output;
using Broker.Client;
using Broker.Model;

namespace Broker.Cli.Commands.Records;

/// <summary>Prints records as a group member. An offset is stored only after its record was written.</summary>
internal sealed class GroupRead(
    IBrokerConsumer<byte[], byte[]> consumer, ConsumeRange range, Dictionary<TopicPartition, Offset> ends)
{
    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(50);

    public async Task PrintAsync(RecordPrinter printer, CancellationToken token)
    {
        consumer.Subscribe(range.Topic);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(token);
        Task end = range.StopsAtEnd ? WaitForEndAsync(stop.Token) : Task.Delay(Timeout.Infinite, stop.Token);
        Task reading = ReadAsync(printer, stop.Token);
        await Task.WhenAny(reading, end);
        await stop.CancelAsync();
        try
        {
            await Task.WhenAll(reading, end);
        }
        catch (OperationCanceledException) when (!token.IsCancellationRequested)
        {
            // One task finished, and the other was stopped.
        }

        // Disposal commits too, but would not report a failure.
        await consumer.CommitAsync(token);
    }

    private async Task ReadAsync(RecordPrinter printer, CancellationToken token)
    {
        long remaining = range.Count;
        await foreach (var record in consumer.ReadAsync(token))
        {
            if (range.StopsAtEnd && record.Offset >= ends.GetValueOrDefault(record.Partition))
            {
                consumer.Pause(record.Partition);
                consumer.StoreOffset(record.Partition, record.Offset);
                continue;
            }

            // .NET reports a write to a closed pipe as successful.
            await printer.PrintAsync(record);
            if (StandardOutput.IsClosed)
                return;
            consumer.StoreOffset(record.Partition, record.Offset + 1);
            if (--remaining == 0)
                return;
        }
    }

    // Covers other members' partitions too: any of them may yet be assigned to this member.
    private async Task WaitForEndAsync(CancellationToken token)
    {
        foreach ((TopicPartition partition, Offset end) in ends)
        {
            while (await ProgressAsync(partition, token) is not { } reached || reached < end)
                await Task.Delay(CheckInterval, token);
        }
    }

    private async Task<Offset?> ProgressAsync(TopicPartition partition, CancellationToken token)
    {
        if (!consumer.IsMember)
            return null;
        try
        {
            return consumer.Assignment.Contains(partition)
                ? await consumer.PositionAsync(partition, token)
                : await consumer.CommittedAsync(partition, token)
                    ?? await consumer.ResolveAsync(partition, StartPosition.Earliest, token);
        }
        catch (InvalidOperationException)
        {
            return null; // revoked during the lookup
        }
    }
}
