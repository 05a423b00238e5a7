using System.Text.RegularExpressions;
using Broker.Chaos.Clusters;
using Broker.Chaos.Harness.Production;
using Xunit;

namespace Broker.Chaos.Tests.Production.Stress;

/// <summary>The production profile under mixed load, in conditions that make rare interleavings frequent.</summary>
[Trait("Tier", "Default")]
[Collection(nameof(ProductionCluster))]
public sealed class StressTests
{
    private static readonly TimeSpan Time = TimeSpan.FromSeconds(Tier.IsFull ? 120 : 15);

    public StressTests() => Requires.Linux();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private static ITestOutputHelper Output => TestContext.Current.TestOutputHelper!;

    [Fact]
    public Task Brokers_survive_frequent_garbage_collections() => RunAsync(
        ["env", $"DOTNET_GCgen0size={64 << 10:X}", $"DOTNET_GCGen0MaxBudget={64 << 10:X}"],
        async profile =>
        {
            await LoadAsync(profile);

            // Without the variables, a broker collects once per 2 MiB.
            double collections = await SumAsync(profile, "dotnet_gc_collections_total");
            double allocated = await SumAsync(profile, "dotnet_gc_heap_total_allocated_bytes_total");
            Assert.InRange(collections, 500, double.MaxValue);
            Assert.InRange(allocated / collections, 1, 512 << 10);
        });

    [Fact]
    public Task Brokers_survive_with_the_threads_of_sixteen_cores() => RunAsync(
        ["env", "DOTNET_PROCESSOR_COUNT=16"],
        async profile =>
        {
            await LoadAsync(profile);
            Assert.Equal(16 * ProductionCluster.Brokers, await SumAsync(profile, "dotnet_process_cpu_count"));

            // The native executable has restarted itself in place, with a larger young generation.
            foreach (Node node in profile.Cluster.Nodes)
            {
                string Read(string name) => File.ReadAllText($"/proc/{node.ProcessId}/{name}");
                bool isNative = !Read("maps").Contains("libcoreclr", StringComparison.Ordinal);
                Assert.Equal(isNative, Read("environ").Contains("DOTNET_GCGen0MaxBudget=", StringComparison.Ordinal));
                Assert.Contains("\0serve\0--config\0", Read("cmdline"), StringComparison.Ordinal);
            }
        });

    /// <summary>All brokers have the threads of four cores, but share one core with three busy loops.</summary>
    [Fact]
    public Task Brokers_survive_CPU_starvation()
    {
        Requires.Programs("taskset");
        Requires.That(File.Exists("/proc/self/schedstat"), "a kernel with scheduler statistics");
        string core = Regex.Match(File.ReadAllText("/proc/self/status"), @"Cpus_allowed_list:\s*(\d+)").Groups[1].Value;
        string[] busyLoop = ["taskset", "-c", core, "sh", "-c", "while :; do :; done"];
        return RunAsync(["taskset", "-c", core, "env", "DOTNET_PROCESSOR_COUNT=4"], async profile =>
        {
            using (LaunchedProcess a = new(busyLoop, null), b = new(busyLoop, null), c = new(busyLoop, null))
            {
                await LoadAsync(profile);
                Assert.True(a.IsRunning && b.IsRunning && c.IsRunning);
            }

            foreach (Node node in profile.Cluster.Nodes)
            {
                var threads = Array.ConvertAll(Directory.GetDirectories($"/proc/{node.ProcessId}/task"), TimesOf);
                double ratio = threads.Sum(each => each.Waiting) / threads.Sum(each => each.Running);
                Output.WriteLine($"broker {node.Id} waited {ratio:0.0} times as long for a core as it ran");
                Assert.Contains($"Cpus_allowed_list:\t{core}", File.ReadLines($"/proc/{node.ProcessId}/status"));
                Assert.InRange(ratio, 2, double.MaxValue);
            }
        });
    }

    private static Task RunAsync(string[] launcher, Func<ProductionCluster, Task> test) =>
        ProductionCluster.RunAsync(test, Token, node => node.Wrap(launcher));

    private static async Task LoadAsync(ProductionCluster profile)
    {
        MixedLoad load = new(profile);
        try
        {
            await load.RunAsync(Time, Token);
        }
        finally
        {
            Output.WriteLine($"{load}");
        }
    }

    private static async Task<double> SumAsync(ProductionCluster profile, string metric)
    {
        double sum = 0;
        foreach (Node node in profile.Cluster.Nodes)
            sum += Assert.NotNull(await profile.Cluster.ReadMetricAsync(node, metric));
        Output.WriteLine($"{metric}: {sum}");
        return sum;
    }

    private static (double Running, double Waiting) TimesOf(string thread)
    {
        try
        {
            string[] fields = File.ReadAllText(Path.Combine(thread, "schedstat")).Split(' ');
            return (long.Parse(fields[0]), long.Parse(fields[1]));
        }
        catch (IOException)
        {
            // The thread has ended.
            return default;
        }
    }
}
