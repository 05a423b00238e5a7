using System.Diagnostics;
using Broker.Storage;
using Xunit;

namespace Broker.Replication.Tests.Scheduling;

public sealed class LoopMeteringTests
{
    [Theory]
    [InlineData(LoopKind.Pool, "metered-pool-12", "metered_pool")]
    [InlineData(LoopKind.Disk, "metered-disk-1-2", "metered_disk")]
    internal async Task A_loop_counts_under_its_kind_until_it_is_disposed(LoopKind kind, string name, string label)
    {
        using (ILoop loop = new ThreadScheduler().CreateLoop(name, kind, Work))
        {
            loop.Signal();
            await Eventually.BecomesTrue(() => Totals() is { Loops: 1, Busiest.Ticks: > 0 });
        }

        await Eventually.BecomesTrue(() => Totals() is { Loops: 0, Busy.Ticks: > 0 });

        LoopTotals Totals() => LoopUsage.OfProcess.Sample().SingleOrDefault(each => each.Kind == label);
    }

    private static void Work()
    {
        long began = Stopwatch.GetTimestamp();
        SpinWait.SpinUntil(() => Stopwatch.GetElapsedTime(began).Ticks > 10);
    }
}
