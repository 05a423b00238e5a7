using System.Collections.Concurrent;
using Broker.SchemaRegistry.Rules;
using Broker.SchemaRegistry.Tests.Support;
using static Broker.SchemaRegistry.Tests.Support.RegistryBench;
using static Broker.SchemaRegistry.Tests.Support.Samples;

namespace Broker.SchemaRegistry.Tests.Replication;

public sealed class RegistryWriterTests
{
    [Fact]
    public async Task No_id_names_two_schemas_through_races_lost_messages_and_permanent_deletes()
    {
        var random = new Random(1);
        var log = new MemoryLog { Losses = () => (random.Next(8) == 0, random.Next(8) == 0) };
        using RegistryBench a = new(log), b = new(log), c = new(log);
        RegistryBench[] brokers = [a, b, c];
        ConcurrentBag<(int Id, string Name)> assigned = [];

        await Task.WhenAll(Enumerable.Range(0, 9).Select(async client =>
        {
            for (int i = 0; i < 12; i++)
            {
                string name = $"R{client}_{i}";
                int id = await brokers[client % 3].RegisterAsync(name, Record(name));
                assigned.Add((id, name));
                assigned.Add((await brokers[client % 3].RegisterAsync($"shared{i}", Record($"S{i}")), $"S{i}"));
                Assert.Equal(name, (await brokers[(client + 1) % 3].Service.GetParsedAsync(Caller, id)).Name);
                if (i % 2 == 0)
                    await brokers[(client + 2) % 3].PurgeAsync(name);
            }
        }));

        Assert.Equal(Enumerable.Range(1, 120), assigned.Distinct().Select(each => each.Id).Order());
        log.Compact();
        using var restarted = new RegistryBench(log);
        Assert.Equal(66, (await restarted.Service.ListSubjectsAsync(Caller)).Length);
        Assert.Equal(121, await restarted.RegisterAsync("next", Record("Next")));
    }

    [Fact]
    public async Task Of_two_schemas_that_conflict_with_each_other_only_one_is_registered()
    {
        using RegistryBench a = new(), b = new(a.Log);
        for (int i = 0; i < 10; i++)
        {
            Task<int>[] both =
                [a.RegisterAsync($"s{i}", Record("R", "x:int")), b.RegisterAsync($"s{i}", Record("R", "x:string"))];

            await RefusedAsync(RegistryException.Incompatible, () => Task.WhenAll(both));
            Assert.Equal(1, both.Sum(each => each.IsCompletedSuccessfully ? 1 : 0));
        }
    }

    [Fact]
    public async Task A_delete_whose_response_was_lost_is_reported_as_done()
    {
        using var broker = new RegistryBench();
        await broker.RegisterAsync("s", Record("R"));
        broker.Log.Losses = () => (false, true);

        Assert.Equal(1, await broker.Service.DeleteVersionAsync(Caller, "s", 1, isPermanent: false));
    }

    [Fact]
    public async Task A_restored_registry_skips_the_ids_that_the_lost_cluster_may_have_assigned()
    {
        using var lost = new RegistryBench();
        using var restoredEmpty = new RegistryBench(lost.Log.Restore());
        await lost.RegisterAsync("a", Record("A"));
        using var restored = new RegistryBench(lost.Log.Restore());
        int missing = await lost.RegisterAsync("b", Record("B"));

        await restored.Service.SetModeAsync(Caller, "b", RegistryMode.Import, force: false);
        int first = await restored.RegisterAsync("c", Record("C"));

        Assert.InRange(first, Draft.IdGap + 2, Draft.IdGap + 10_000);
        Assert.Equal(first + 1, await restored.RegisterAsync("d", Record("D")));
        Assert.Equal(1, await restored.RegisterAsync("a", Record("A")));
        Assert.Equal(missing, await restored.RegisterAsync("b", Record("B") with { Id = missing }));
        Assert.Equal(Draft.IdGap + 1, await restoredEmpty.RegisterAsync("c", Record("C")));
    }
}
