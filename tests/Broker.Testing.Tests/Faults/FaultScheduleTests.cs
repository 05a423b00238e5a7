using Broker.Client;
using Xunit;
using static Broker.Testing.Tests.Orders;

namespace Broker.Testing.Tests.Faults;

public sealed class FaultScheduleTests
{
    private static readonly FaultScheduleOptions Brief = new()
    {
        Kinds = FaultKinds.Pause | FaultKinds.ClientPartition | FaultKinds.SlowDisk | FaultKinds.HungDisk,
        MaxDuration = TimeSpan.FromMilliseconds(20),
        MaxInterval = TimeSpan.Zero,
    };

    [Fact]
    [Trait("Tier", "Default")]
    public Task Acknowledged_records_survive_every_kind_of_fault() =>
        WriteThroughEveryKindAsync(Brief with { Seed = 1, MaxDuration = TimeSpan.FromMilliseconds(300) });

    [Fact]
    [Trait("Tier", "Full")]
    public Task Acknowledged_records_survive_faults_of_the_default_length() =>
        WriteThroughEveryKindAsync(new FaultScheduleOptions { Seed = 2 });

    [Fact]
    public async Task A_failure_reports_the_seed_that_replays_its_faults()
    {
        await using TestCluster cluster = await StartAsync(3);

        FaultScheduleException first = await FailAsync(seed: null);
        FaultScheduleException replay = await FailAsync(first.Seed);
        FaultScheduleException other = await FailAsync(first.Seed ^ 1);

        Assert.IsType<FormatException>(first.InnerException);
        Assert.Contains($"seed {first.Seed}: the bug", first.Message);
        Assert.Contains($"{first.Faults[^1]}", first.Message);
        Assert.Equal(first.Faults.Take(6), replay.Faults.Take(6));
        Assert.NotEqual(first.Faults.Take(6), other.Faults.Take(6));

        Task<FaultScheduleException> FailAsync(int? seed)
        {
            var enough = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            int count = 0;
            return Assert.ThrowsAsync<FaultScheduleException>(() => cluster.RunWithFaultsAsync(
                async token =>
                {
                    await enough.Task.WaitAsync(token);
                    throw new FormatException("the bug");
                },
                Brief with { Seed = seed, OnFault = fault => _ = ++count == 6 && enough.TrySetResult() },
                Token));
        }
    }

    [Fact]
    public async Task The_body_starts_under_a_fault_and_the_cluster_is_healed_however_it_ends()
    {
        await using TestCluster cluster = await StartAsync(1);
        var options = new FaultScheduleOptions { Seed = 7, MaxDuration = TimeSpan.FromHours(1) };

        await Assert.ThrowsAsync<FaultScheduleException>(() => cluster.RunWithFaultsAsync(
            _ => cluster[1].IsRunning ? Task.CompletedTask : throw new IOException(),
            options with { Kinds = FaultKinds.Kill },
            Token));
        await WriteAsync(cluster, "a");

        using var timeout = new CancellationTokenSource();
        var cancelled = await Assert.ThrowsAsync<OperationCanceledException>(() => cluster.RunWithFaultsAsync(
            _ => timeout.CancelAsync(), options with { Kinds = FaultKinds.HungDisk }, timeout.Token));
        Assert.Contains("BROKER_FAULT_SEED=7", cancelled.Message);
        await WriteAsync(cluster, "b");

        Assert.Equal(["a", "b"], await ReadAsync(cluster));
        await Assert.ThrowsAsync<ArgumentException>(
            () => cluster.RunWithFaultsAsync(_ => Task.CompletedTask, options with { Kinds = 0 }, Token));
    }

    private static async Task WriteThroughEveryKindAsync(FaultScheduleOptions options)
    {
        int kinds = Enum.GetValues<FaultKinds>().Length - 1;
        await using TestCluster cluster = await StartAsync(3);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        await using Producer producer = client.CreateProducer();
        List<string> written = [];
        int begun = 0;

        IReadOnlyList<ScheduledFault> faults = await cluster.RunWithFaultsAsync(
            async token =>
            {
                while (Volatile.Read(ref begun) <= kinds && !token.IsCancellationRequested)
                {
                    written.Add($"{written.Count}");
                    await SendAsync(producer, written[^1]);
                }
            },
            options with { Kinds = FaultKinds.All, OnFault = _ => Interlocked.Increment(ref begun) },
            Token);

        Assert.Equal(kinds, faults.Take(kinds).DistinctBy(fault => fault.Kind).Count());
        Assert.All(cluster.Brokers, broker => Assert.True(broker is { IsRunning: true, IsPaused: false }));
        Assert.Equal(written, await ReadAsync(cluster));
    }
}
