using Broker.Interleaving;
using Broker.Replication;
using Broker.SchemaRegistry.Tests.Support;
using static Broker.SchemaRegistry.Tests.Support.Samples;

namespace Broker.SchemaRegistry.Tests.Threads;

public sealed class RegistryRaceTests
{
    [Fact]
    public void Registrations_get_distinct_ids() => Interleavings.Explore(seeds: 50, scenario: async run =>
    {
        using RegistryBench a = new(scheduler: new Loops(run)), b = new(a.Log, scheduler: new Loops(run));
        int[] ids = new int[3];

        await Task.WhenAll(Register(0, a, b), Register(1, a, b), Register(2, b, a));

        Assert.Equal([1, 2, 3], ids.Order());

        Task Register(int index, RegistryBench writer, RegistryBench reader) => run.Start(async () =>
        {
            ids[index] = await writer.RegisterAsync($"s{index}", Record($"R{index}"));
            Assert.Equal($"R{index}", (await reader.Service.GetParsedAsync(RegistryBench.Caller, ids[index])).Name);
        });
    });

    private sealed class Loops(Run run) : IScheduler
    {
        public ILoop CreateLoop(string name, LoopKind kind, Action round) => new Loop(run, round);
    }

    private sealed class Loop(Run run, Action round) : ILoop
    {
        private readonly Lock _running = new();
        private Action? _round = round;

        public void Signal() => run.Start(() =>
        {
            lock (_running)
                _round?.Invoke();
        });

        public void Dispose()
        {
            lock (_running)
                _round = null;
        }
    }
}
