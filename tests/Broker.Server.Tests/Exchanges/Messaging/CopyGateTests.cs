using Broker.Server.Exchanges.Messaging;
using Broker.Storage;
using Xunit;

namespace Broker.Server.Tests.Exchanges.Messaging;

public sealed class CopyGateTests
{
    private const int MiB = 1 << 20;

    [Fact]
    public void A_wide_fan_out_passes_in_order_within_the_budget()
    {
        var budget = new MemoryBudget(4 * MiB);
        var gate = new CopyGate(budget);
        Task[] copies = [.. Enumerable.Range(0, 100).Select(_ => gate.EnterAsync(MiB))];
        foreach (Task copy in copies)
        {
            Assert.True(copy.IsCompleted);
            Assert.InRange(budget.Used, MiB, 4 * MiB);
            gate.Leave(MiB);
        }

        Assert.Equal(0, budget.Used);
        budget.Reserve(budget.Capacity);
        Assert.True(gate.EnterAsync(8 * MiB).IsCompleted);
    }
}
