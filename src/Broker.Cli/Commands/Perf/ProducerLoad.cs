using System.Diagnostics;
using System.Globalization;
using System.Runtime.ExceptionServices;
using System.Runtime.InteropServices;
using Broker.Client;

namespace Broker.Cli.Commands.Perf;

/// <summary>Sends generated records and measures each acknowledgement. The first failure ends the run.</summary>
internal sealed class ProducerLoad(ClientOptions connection, string topic, ProducePlan plan)
{
    private const int MaxRunLength = 64;
    private static readonly TimeSpan CloseTimeout = TimeSpan.FromSeconds(2);

    private long _sent;
    private Exception? _error;

    public Payloads Payloads { get; } = new(plan.Payload, plan.RecordBytes);

    public Measurement Acknowledged { get; } = new();

    public long Sent => Volatile.Read(ref _sent);

    public async Task RunAsync(SendSchedule schedule, CancellationToken token)
    {
        await Task.WhenAll(Enumerable.Range(0, plan.Producers).Select(_ => RunProducerAsync(schedule, token)));

        // The last callbacks may still be queued.
        while (_error is null && Acknowledged.Seen < Sent)
            await Task.Delay(1, token);
        if (_error is not null)
            ExceptionDispatchInfo.Throw(_error);
    }

    // .NET's timers and Thread.Sleep can be a millisecond or more late, which would count as latency.
    private static void SleepUntil(long due, CancellationToken token)
    {
        while (Stopwatch.GetElapsedTime(Stopwatch.GetTimestamp(), due) is { Ticks: > 0 } left)
        {
            token.ThrowIfCancellationRequested();
            if (OperatingSystem.IsWindows())
                Thread.Sleep(1);
            else
                _ = SleepMicroseconds((uint)Math.Min(left.TotalMicroseconds, 100_000));
        }
    }

    [DllImport("libc", EntryPoint = "usleep")]
    private static extern int SleepMicroseconds(uint microseconds);

    private async Task RunProducerAsync(SendSchedule schedule, CancellationToken token)
    {
        await using BrokerClient client = BrokerClient.Create(connection);
        Producer producer = client.CreateProducer(plan.Options);
        try
        {
            await Task.Factory.StartNew(
                () => Send(producer, schedule, token), token, TaskCreationOptions.LongRunning, TaskScheduler.Default);
            if (_error is null)
                await producer.FlushAsync(token);
        }
        catch (RequestException e)
        {
            _error ??= e;
        }
        finally
        {
            await Task.WhenAny(producer.DisposeAsync().AsTask(), Task.Delay(CloseTimeout, CancellationToken.None));
        }
    }

    private void Send(Producer producer, SendSchedule schedule, CancellationToken token)
    {
        byte[] value = new byte[plan.RecordBytes], key = new byte[10];
        ProducerRecord record = new() { Topic = topic, Value = value };
        if (plan.Keys > 0)
            record = record with { Key = key };

        // At full speed, neighbouring records without keys share a batch, so one callback can measure a run of them.
        int runLength = plan is { Rate: null, Keys: 0 }
            ? Math.Clamp(plan.Options.BatchBytes / (plan.RecordBytes + 1) / 8, 1, MaxRunLength)
            : 1;
        List<(Task Ack, long Due)> run = [];
        while (Volatile.Read(ref _error) is null
            && schedule.TryNext(Stopwatch.GetTimestamp(), out long sequence, out long due))
        {
            token.ThrowIfCancellationRequested();
            if (plan.Rate is not null)
                SleepUntil(due, token);
            if (plan.Keys > 0)
                (sequence % plan.Keys).TryFormat(key, out _, "D10", CultureInfo.InvariantCulture);
            Payloads.Fill(value, sequence, due);
            ValueTask<Task<RecordPosition>> buffered = producer.EnqueueAsync(record, token);
            if (!buffered.IsCompleted)
                Measure();
            run.Add((buffered.IsCompleted ? buffered.Result : buffered.AsTask().GetAwaiter().GetResult(), due));
            if (run.Count == runLength)
                Measure();
        }

        Measure();

        void Measure()
        {
            Interlocked.Add(ref _sent, run.Count);
            _ = MeasureAsync([.. run]);
            run.Clear();
        }
    }

    private async Task MeasureAsync((Task Ack, long Due)[] run)
    {
        foreach ((Task ack, long due) in run)
        {
            await ack.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (ack.IsCompletedSuccessfully)
                Acknowledged.Add(plan.RecordBytes, due, Stopwatch.GetTimestamp());
            else
                _error ??= ack.Exception?.InnerException;
        }
    }
}
