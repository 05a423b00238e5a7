using System.Collections.Immutable;
using System.Diagnostics;
using Broker.Chaos.Clusters;
using Broker.Chaos.Faults;
using Broker.Client;

namespace Broker.Chaos.Harness.Failovers;

/// <summary>
/// Measures how long clients wait when whoever they need is gone, one broker at a time, all others being well.
/// </summary>
/// <param name="rig">The cluster, with nobody else at work.</param>
/// <param name="tell">Gets what came of each fault against each that is missed, as soon as it is known.</param>
internal sealed class Failover(Rig rig, Action<ImmutableArray<Sample>> tell)
{
    /// <summary>Those that somebody waits for when they are gone.</summary>
    public static readonly ImmutableArray<Aim> Missed = [Aim.Leader, Aim.MetadataLeader, Aim.Coordinator];

    public static readonly ImmutableArray<string> Faults = ["kill", "pause", "isolate", "restart"];

    private const int EnoughBefore = 3;
    private const int EnoughAfter = 5;

    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan LookAgain = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan Settling = TimeSpan.FromSeconds(1);

    public async Task MeasureAsync(
        IEnumerable<Aim> missed, IReadOnlyList<string> faults, int samples, int seed, CancellationToken token)
    {
        await rig.Cluster.StartAsync(token);
        ClientOptions options = ClientOptions.For(rig.Cluster.Bootstrap);
        await using (BrokerClient client = await BrokerClient.ConnectAsync(options, token))
        {
            await client.Admin.CreateTopicAsync(Gauges.Topic, new TopicSettings { Partitions = 1 }, token);
        }

        Random dice = new(seed);
        foreach (Aim aim in missed)
        {
            ImmutableArray<Gauge> gauges = await Gauges.MakeAsync(aim, rig.Cluster.Bootstrap);
            foreach (Gauge gauge in gauges)
            {
                gauge.Start();
            }

            foreach (string fault in faults)
            {
                var found = ImmutableArray.CreateBuilder<Sample>();
                for (int number = 0; number < samples; number++)
                {
                    found.AddRange(await MeasureAsync(aim, FaultCatalogue.Make(fault), gauges, dice, token));
                }

                tell(found.ToImmutable());
            }

            await Task.WhenAll(gauges.Select(gauge => gauge.DisposeAsync().AsTask()));
        }
    }

    private async Task<IEnumerable<Sample>> MeasureAsync(
        Aim aim, Fault fault, ImmutableArray<Gauge> gauges, Random dice, CancellationToken token)
    {
        await rig.Cluster.FindMissingAsync(token);
        await SucceedAsync(gauges, EnoughBefore, token);
        Sights sights = new(rig.Cluster, partition => partition.Topic == Gauges.Topic);
        Victims victims = await sights.FindAsync(aim, dice);
        foreach (Gauge gauge in gauges)
        {
            gauge.Reset();
        }

        await fault.BeginAsync(rig, victims.Nodes, dice);

        // What was on its way still succeeds.
        await Task.Delay(Settling, token);
        await SucceedAsync(gauges, EnoughAfter, token);
        Sample[] found = [.. gauges.Select(gauge => new Sample(NameOf(aim), fault.Name, gauge.Name, gauge.Longest))];
        await fault.EndAsync(rig);
        return found;
    }

    /// <summary>Waits until each has so many successes more than now.</summary>
    private static async Task SucceedAsync(ImmutableArray<Gauge> gauges, int more, CancellationToken token)
    {
        int[] before = [.. gauges.Select(gauge => gauge.Successes)];
        long started = Stopwatch.GetTimestamp();
        while (gauges.Where((gauge, at) => gauge.Successes < before[at] + more).Any()
               && Stopwatch.GetElapsedTime(started) < Limit)
        {
            await Task.Delay(LookAgain, token);
        }
    }

    private static string NameOf(Aim aim) => aim switch
    {
        Aim.Leader => "partition leader",
        Aim.MetadataLeader => "metadata leader",
        _ => "coordinator",
    };
}
