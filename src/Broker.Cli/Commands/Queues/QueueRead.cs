using System.Diagnostics;
using Broker.Cli.Commands.Records;
using Broker.Cli.Output;
using Broker.Client;

namespace Broker.Cli.Commands.Queues;

/// <summary>Prints and acknowledges records until the count, the idle timeout or the end of the queue.</summary>
internal sealed class QueueRead(
    IQueueConsumer<byte[], byte[]> consumer,
    RecordPrinter printer,
    AckType outcome,
    string? reason,
    long count,
    TimeSpan? idleTimeout,
    Func<CancellationToken, Task<bool>>? isEmpty)
{
    private const long Printing = 0;
    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(100);

    private long _idleSince = Stopwatch.GetTimestamp();

    public async Task RunAsync(CancellationToken token)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(token);
        Task[] tasks = [WaitForEndAsync(stop.Token), PrintAsync(stop.Token)];
        Task first = await Task.WhenAny(tasks);
        await stop.CancelAsync();
        await Task.WhenAll(tasks).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await first;
    }

    private async Task PrintAsync(CancellationToken token)
    {
        long remaining = count;
        await foreach (var record in consumer.ReadAsync(token))
        {
            Volatile.Write(ref _idleSince, Printing);
            await printer.PrintAsync(record.Record, record.DeliveryCount);

            // .NET reports a write to a closed pipe as successful.
            if (StandardOutput.IsClosed)
                return;
            if (reason is not null)
                record.Lock.SetError(reason);
            record.Lock.Acknowledge(outcome);
            if (--remaining == 0)
                return;
            Volatile.Write(ref _idleSince, Stopwatch.GetTimestamp());
        }
    }

    private async Task WaitForEndAsync(CancellationToken token)
    {
        for (long joinedAt = 0; ;)
        {
            await Task.Delay(CheckInterval, token);
            long since = Volatile.Read(ref _idleSince);
            if (joinedAt == 0 && consumer.IsMember)
                joinedAt = Stopwatch.GetTimestamp();
            if (joinedAt == 0 || since == Printing)
                continue;
            if (Stopwatch.GetElapsedTime(Math.Max(since, joinedAt)) >= idleTimeout)
                return;
            if (isEmpty is not null && await isEmpty(token))
                return;
        }
    }
}
