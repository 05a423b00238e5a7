using Broker.SchemaRegistry.Rules;
using Broker.SchemaRegistry.State;
using Broker.SchemaRegistry.Tests.Support;

namespace Broker.SchemaRegistry.Tests.State;

public sealed class RegistryStateTests
{
    [Fact]
    [Trait("Tier", "Full")]
    public void A_hundred_thousand_versions_fit_the_budget_of_a_broker_with_512_MiB()
    {
        long before = GC.GetTotalMemory(forceFullCollection: true);
        RegistryState state = RegistryState.Empty;
        for (int i = 0; i < 100_000; i++)
        {
            var random = new Random(i);
            SchemaRequest schema = Samples.Record(
                $"Event{i}", [.. Enumerable.Range(0, 24).Select(n => $"field_{random.Next(1000)}_{n}:long=0")]);
            var candidate = new Candidate(state, $"topic-{i / 10}-value", schema);
            var version = new SubjectVersion(candidate.Subject, 1 + (i % 10), i + 1, IsDeleted: false);
            Change[] changes = [new(candidate.ToStored(i + 1)), new(version)];
            foreach ((byte[] key, byte[]? value) in changes.Select(RegistryCodec.Encode))
                state = state.Apply(RegistryCodec.Decode(key, value));
        }

        long heap = GC.GetTotalMemory(forceFullCollection: true) - before;
        TestContext.Current.TestOutputHelper!.WriteLine(
            $"{state.Schemas[1].Length} bytes each: estimated {state.Bytes >> 20} MiB, heap {heap >> 20} MiB");
        Assert.Equal(100_000, state.Versions.Count);
        Assert.InRange(state.Bytes, 0, (384 << 20) / 3);
    }
}
