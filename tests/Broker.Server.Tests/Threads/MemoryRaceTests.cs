using Broker.Interleaving;
using Broker.Server.Budgets;
using Broker.Storage;
using Xunit;

namespace Broker.Server.Tests.Threads;

[Collection(nameof(Interleavings))]
public sealed class MemoryRaceTests
{
    [Fact]
    public void A_lower_measurement_never_hides_a_burst() => Check("HeapPressure.Raise", async run =>
    {
        var pressure = new HeapPressure();
        pressure.Sample(1600, 0, 0, TimeSpan.Zero);

        await run.Together(
            () => pressure.Raise(1500), () => pressure.Raise(550), () => pressure.Sample(1600, 0, 0, TimeSpan.Zero));

        Assert.Equal(3, pressure.Level);
    });

    [Fact]
    public void The_last_headroom_admits_one_message() => Check("HeapPressure.TryAdmit", async run =>
    {
        var pressure = new HeapPressure();
        pressure.Sample(128 << 20, 99 << 20, 99 << 20, TimeSpan.Zero);
        bool first = false, second = false;

        await run.Together(
            () => first = pressure.TryAdmit(ClientProtocol.Kafka, 1 << 20),
            () => second = pressure.TryAdmit(ClientProtocol.Kafka, 1 << 20));

        Assert.NotEqual(first, second);
    });

    [Fact]
    public void State_does_not_stay_frozen_after_a_recovery() => Check("StoredState.SetSchemaBytes", async run =>
    {
        var budgets = new StateBudgets(384 << 20);
        StoredState state = budgets.Stored;
        budgets.Replicas.Add(null, 150 << 20);
        state.SetPressure(isShort: true, isExhausted: false);

        await run.Together(() => state.SetSchemaBytes(100 << 20), () => state.SetPressure(false, false));

        Assert.Equal((192L << 20, long.MaxValue), (budgets.All[0].Limit, state.SchemaLimit));
    });

    private static void Check(string locked, Func<Run, Task> scenario)
    {
        Interleavings.Explore(scenario, seeds: 100);
        Assert.Throws<InterleavingException>(() => Interleavings.Explore(scenario, 1000, new MissingLock(locked)));
    }
}
