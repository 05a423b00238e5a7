using Broker.Server.Budgets;
using Broker.Server.Configuration;
using Broker.Server.Exchanges.Messaging;
using Broker.Server.Monitoring;
using Broker.Server.Network;
using Broker.Server.Network.Frames;
using Broker.Server.Tests.Network;
using Broker.Server.Timing;
using Broker.Storage;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace Broker.Server.Tests.Budgets;

public sealed class MemoryPressureTests
{
    private const long MiB = 1 << 20;
    private const long Heap = 384 * MiB;

    private readonly HeapPressure _pressure = new();
    private readonly StateBudgets _budgets = new(Heap);

    private StateBudget Total => _budgets.All[0];

    [Theory]
    [InlineData(62, 62, 800)]
    [InlineData(63, 63, 400)]
    [InlineData(69, 69, 200)]
    [InlineData(99, 99, 100)]
    [InlineData(74, 30, 800)]
    [InlineData(90, 30, 100)]
    [InlineData(30, 90, 800)]
    public void Budgets_follow_the_live_heap_and_unmeasured_bursts(int usedPercent, int livePercent, long expected)
    {
        _pressure.Sample(Heap, Heap * usedPercent / 100, Heap * livePercent / 100, TimeSpan.Zero);

        Assert.Equal(expected, _pressure.Scale(800));
    }

    [Fact]
    public void A_process_that_does_not_sample_has_no_pressure()
    {
        _pressure.Raise(long.MaxValue);

        Assert.Equal(0, _pressure.Level);
    }

    [Fact]
    public void A_nearly_full_heap_is_exhausted_and_recovers_in_steps()
    {
        Assert.Equal((3, false), Hold(80));
        Assert.Equal((3, true), Hold(90));
        Assert.Equal((3, true), Hold(80));
        Assert.Equal((2, false), Hold(10));
        Assert.Equal((0, false), Hold(10, seconds: 60));
    }

    [Fact]
    public void A_reduced_budget_admits_small_reservations_and_one_of_any_size()
    {
        var budget = new MemoryBudget(8 * MiB) { MaxDivisor = 4, Pressure = _pressure };
        Hold(90);

        Assert.Equal((2 * MiB, true, false), (budget.Limit, budget.TryReserve(5 * MiB), budget.TryReserve(MiB)));
        Assert.True(budget.TryReserve(100));
        Hold(10, seconds: 9);
        Assert.True(budget.TryReserve(MiB));
    }

    [Fact]
    public async Task Large_requests_wait_until_the_pressure_ends_and_small_ones_pass()
    {
        var time = new FakeTimeProvider();
        using var deadlines = new Deadlines(time);
        var memory = new RequestMemory(8 * MiB, deadlines) { Pressure = _pressure };
        Hold(80);

        Task<bool>[] requests = [Take(100), Take(2 << 20), Take(1 << 20), Take(100)];
        Assert.Equal([true, true, false, true], requests.Select(each => each.IsCompleted));
        Hold(10, seconds: 9);
        time.Advance(TimeSpan.FromSeconds(2));

        Assert.Equal((3 * MiB) + 200, memory.Used);
        Assert.True(await requests[2]);

        Task<bool> Take(int bytes) => new RequestAccount(memory, () => { }).TakeAsync(bytes).AsTask();
    }

    [Theory]
    [InlineData(500, 564)]
    [InlineData(0, 250)]
    public void An_exhausted_heap_admits_only_a_few_more_connections(int open, int expected)
    {
        var counts = new ConnectionCounts { Pressure = _pressure };
        ConnectionLimits limits = TestOptions.With("--max.connections=1000").Connections;
        Connect(open);

        Hold(90);
        Assert.Equal(expected, Connect(1000));
        Hold(10);
        Assert.Equal(1000, Connect(1000));

        int Connect(int count)
        {
            for (int i = 0; i < count; i++)
                counts.Enter($"{i}", limits);
            return counts.Total;
        }
    }

    [Fact]
    public void Garbage_delays_large_messages_but_refuses_no_state()
    {
        _pressure.Sample(Heap, Heap, Heap / 4, TimeSpan.FromMinutes(1));

        Assert.Equal((false, false), (_pressure.IsShort, _pressure.IsExhausted));
        Assert.False(_pressure.TryAdmit(ClientProtocol.Kafka, MiB));
        Assert.True(_pressure.TryAdmit(ClientProtocol.Kafka, 1000));
    }

    [Theory]
    [InlineData(95, 4)]
    [InlineData(105, 4)]
    [InlineData(111, 0)]
    public void Lasting_garbage_slows_large_messages_but_only_a_full_live_heap_stops_them(int liveMiB, int expected)
    {
        int admitted = 0;
        for (int sample = 0; sample < 10; sample++)
        {
            _pressure.Sample(128 * MiB, 115 * MiB, liveMiB * MiB, TimeSpan.FromMilliseconds(100));
            admitted += Enumerable.Range(0, 10).Count(_ => _pressure.TryAdmit(ClientProtocol.Kafka, 4 * MiB));
        }

        Assert.Equal(expected, admitted);
    }

    [Fact]
    public void A_small_heap_keeps_more_of_itself_for_traffic()
    {
        _pressure.Sample(128 * MiB, 70 * MiB, 70 * MiB, TimeSpan.Zero);

        Assert.True(_pressure.IsExhausted);
        foreach (ClientProtocol protocol in Enum.GetValues<ClientProtocol>())
            Assert.Equal(10, Enumerable.Range(0, 100).Count(_ => _pressure.TryAdmit(protocol, MiB)));
    }

    [Fact]
    public void Pressure_does_not_make_a_closed_channel_abandon_messages()
    {
        var budget = new MemoryBudget(16 * MiB) { MaxDivisor = 4, Pressure = _pressure };
        var window = new PublishWindow(null!, budget, null!, () => { });
        Hold(90);

        window.Add(6 * MiB);

        Assert.Equal((true, false), (window.IsFull, window.IsBudgetFull));
    }

    [Fact]
    public void Large_state_and_schemas_stop_growing_only_while_the_heap_is_short()
    {
        int reports = 0;
        Total.Filled += () => reports++;
        _budgets.Replicas.Add("flood", 145 * MiB);
        _budgets.Stored.SetSchemaBytes(128 * MiB);
        Assert.Equal((Heap / 2, long.MaxValue), (Total.Limit, _budgets.Stored.SchemaLimit));

        _budgets.Stored.SetPressure(isShort: true, isExhausted: false);

        Assert.Null(_budgets.Replicas.Admit("flood", 3 * MiB, false));
        _budgets.Replicas.Add("flood", 3 * MiB);
        Assert.Equal((148 * MiB, 131 * MiB, 1), (Total.Report().Limit, _budgets.Stored.SchemaLimit, reports));
        Assert.Contains("Retry later", _budgets.Replicas.Admit("flood", 1, false), StringComparison.Ordinal);
        Assert.Null(_budgets.Replicas.Admit("other", 1, false));
        _budgets.Stored.SetSchemaBytes(0);
        Assert.Null(_budgets.Replicas.Admit("flood", 1, false));
    }

    [Fact]
    public async Task An_exhausted_heap_stops_even_a_configured_budget_until_it_recovers()
    {
        var time = new FakeTimeProvider();
        using var stop = new CancellationTokenSource();
        Task monitor = new HeapMonitor(_pressure, _budgets.Stored, time, NullLogger.Instance).RunAsync(stop.Token);
        Total.Configure(Heap);
        _budgets.Replicas.Add("flood", 100 * MiB);

        foreach ((int percent, long limit) in new[] { (90, 103 * MiB), (70, Heap) })
        {
            Hold(percent);
            time.Advance(TimeSpan.FromSeconds(1));
            await Eventually.HoldsAsync(() => Total.Limit == limit);
        }

        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => monitor);
    }

    private (int Level, bool IsExhausted) Hold(int percent, int seconds = 3)
    {
        for (int i = 0; i < seconds; i++)
            _pressure.Sample(Heap, Heap * percent / 100, Heap * percent / 100, TimeSpan.FromSeconds(1));
        return (_pressure.Level, _pressure.IsExhausted);
    }
}
