using System.Diagnostics;
using Broker.Testing;

namespace Broker.Benchmarks.Sdk;

/// <summary>Times the start of test clusters. The first one includes JIT compilation.</summary>
internal static class ClusterStart
{
    public static async Task<int> RunAsync()
    {
        foreach (int brokers in (int[])[3, 3, 1])
        {
            var watch = Stopwatch.StartNew();
            await using TestCluster cluster = await TestCluster.StartAsync(brokers);
            Console.WriteLine($"Test cluster of {brokers}: ready in {watch.ElapsedMilliseconds} ms");
        }

        return 0;
    }
}
