using System.Diagnostics;
using System.Globalization;
using System.Runtime.InteropServices;
using System.Text.Json.Nodes;

namespace Broker.Benchmarks.Rabbit;

/// <summary>Runs one workload of scripts/bench with a RabbitMQ client, after a warm-up, and prints JSON.</summary>
/// <param name="copies">The queues that get each message.</param>
internal sealed class RabbitLoad(int count, int copies)
{
    private const int PacedRate = 1000;
    private const int FanOut = 10;
    private const int Size = 1024;

    private readonly double[] _confirmedAt = new double[count];
    private readonly TaskCompletionSource _allConfirmed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _confirmed;

    private static double Now => Stopwatch.GetTimestamp() / (double)Stopwatch.Frequency;

    /// <param name="arguments">
    /// stream or quorum; the mode; the message count; the leader's port; the clients' port; the leader's process id.
    /// </param>
    public static async Task<int> RunAsync(string[] arguments)
    {
        int[] numbers = [.. arguments[2..].Select(text => int.Parse(text, CultureInfo.InvariantCulture))];
        await MeasureAsync("end-to-end", 1000);
        Console.WriteLine((await MeasureAsync(arguments[1], numbers[0])).ToJsonString());
        return 0;

        async Task<JsonObject> MeasureAsync(string mode, int messages)
        {
            int queues = mode == "fan-out" ? FanOut : 1;
            var load = new RabbitLoad(messages, queues);
            string name = $"bench-{Guid.NewGuid():N}";
            IRabbitQueue queue = arguments[0] == "stream"
                ? await RabbitStream.CreateAsync(numbers[1], name, load.Confirmed)
                : new QuorumQueue(numbers[1], numbers[2], name, queues, mode == "transient", load.Confirmed);
            return await (mode switch
            {
                "bulk" => load.BulkAsync(queue),
                "end-to-end" or "fan-out" or "transient" => load.EndToEndAsync(queue),
                "paced" => load.PacedAsync(queue),
                "paced-consumed" => load.PacedWithConsumerAsync(queue),
                "failover" => load.FailoverAsync(queue, numbers[3]),
                _ => throw new ArgumentException($"Unknown mode {mode}.", nameof(arguments)),
            });
        }
    }

    // Thread.Sleep rounds to milliseconds, which would count as latency.
    [DllImport("libc", EntryPoint = "usleep")]
    private static extern int SleepMicroseconds(uint duration);

    private async Task<JsonObject> BulkAsync(IRabbitQueue queue)
    {
        double started = await PublishAsync(queue, paced: false);
        double seconds = Now - started;
        (double first, double last) = await await StartConsumerAsync(queue);
        return new() { ["mb_s"] = count / seconds * Size / 1e6, ["read_s"] = count / (last - first) };
    }

    private async Task<JsonObject> EndToEndAsync(IRabbitQueue queue)
    {
        Task<(double First, double Last)> consumed = await StartConsumerAsync(queue);
        double started = await PublishAsync(queue, paced: false);
        return new() { ["msgs_s"] = count / ((await consumed).Last - started) };
    }

    private async Task<JsonObject> PacedAsync(IRabbitQueue queue)
    {
        double started = await PublishAsync(queue, paced: true);
        double[] latencies = [.. _confirmedAt.Select((at, id) => at - started - (id / (double)PacedRate)).Order()];
        return new() { ["p50_ms"] = 1e3 * latencies[count / 2], ["p99_ms"] = 1e3 * latencies[(count - 1) * 99 / 100] };
    }

    private async Task<JsonObject> PacedWithConsumerAsync(IRabbitQueue queue)
    {
        Task consumed = await StartConsumerAsync(queue);
        JsonObject latencies = await PacedAsync(queue);
        await consumed;
        return latencies;
    }

    private async Task<JsonObject> FailoverAsync(IRabbitQueue queue, int leaderProcess)
    {
        using var leader = Process.GetProcessById(leaderProcess);
        await PublishAsync(queue, paced: true, halfway: leader.Kill);
        double[] times = [.. _confirmedAt.Order().Skip(count / 3)];
        return new() { ["gap_ms"] = 1e3 * times.Zip(times[1..], (before, after) => after - before).Max() };
    }

    /// <summary>Waits for all confirmations, and returns when publishing started.</summary>
    private async Task<double> PublishAsync(IRabbitQueue queue, bool paced, Action? halfway = null)
    {
        byte[] body = new byte[Size];
        new Random(1).NextBytes(body);

        // On its own thread: blocking the pool would delay the client's readers.
        double started = await Task.Factory.StartNew(
            Publish, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        await _allConfirmed.Task;
        return started;

        double Publish()
        {
            double start = Now;
            for (int id = 0; id < count; id++)
            {
                while (paced && start + (id / (double)PacedRate) - Now is > 0 and var early)
                    _ = SleepMicroseconds((uint)(early * 1e6));
                if (id == count / 2)
                    halfway?.Invoke();
                queue.PublishAsync(id, body).AsTask().GetAwaiter().GetResult();
            }

            return start;
        }
    }

    private async Task<Task<(double First, double Last)>> StartConsumerAsync(IRabbitQueue queue)
    {
        var done = new TaskCompletionSource<(double, double)>(TaskCreationOptions.RunContinuationsAsynchronously);
        int received = 0;
        double first = 0;
        await queue.ConsumeAsync(() =>
        {
            if (++received == 1)
                first = Now;
            if (received == count * copies)
                done.SetResult((first, Now));
        });
        return done.Task;
    }

    private void Confirmed(int id)
    {
        _confirmedAt[id] = Now;
        if (Interlocked.Increment(ref _confirmed) == count)
            _allConfirmed.SetResult();
    }
}
