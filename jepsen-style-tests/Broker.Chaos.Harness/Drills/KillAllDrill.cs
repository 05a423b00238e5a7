using System.CommandLine;
using Broker.Chaos.Faults.Processes;

namespace Broker.Chaos.Harness.Drills;

/// <summary><c>scripts/chaos kill-all</c></summary>
internal sealed class KillAllDrill : DrillCommand
{
    private readonly Option<int> _rounds;
    private readonly Option<int> _records;
    private readonly Option<int> _seed;

    public KillAllDrill()
        : base("kill-all", "Kill all brokers at once under bulk load, then check every record and compare the replicas")
    {
        _rounds = AddNumber("--rounds", 10, "How often, each time with a new topic");
        _records = AddNumber("--records", 300_000, "The records per round");
        _seed = AddNumber("--seed", 1, "Decides the moments of the kills", least: int.MinValue);
    }

    protected override async Task<string> PlayAsync(ParseResult parsed, string folder, CancellationToken token)
    {
        (int records, Random dice) = (parsed.GetValue(_records), new Random(parsed.GetValue(_seed)));
        string[] topics = [.. Enumerable.Range(1, parsed.GetValue(_rounds)).Select(round => $"round-{round}")];
        await using DrillCluster cluster = NewCluster(folder, token);
        await cluster.StartAsync();
        foreach (string topic in topics)
        {
            await cluster.CreateTopicAsync(topic);
            using BulkLoad load = cluster.StartLoad(topic, $"produce -n {records} -i --deadline 120");
            await load.WaitForAcksAsync(token);
            await Task.Delay(TimeSpan.FromSeconds(2 * dice.NextDouble()), token);
            cluster.Say($"{topic}: killing all brokers{(load.IsRunning ? "" : " after the load")}");
            await cluster.InjectAsync(new Kill(), cluster.Brokers.Nodes);
            cluster.Say($"{topic}: {await load.ExpectAsync(records, TimeSpan.FromSeconds(150), token)}");
            await cluster.VerifyAsync(topic);
            await cluster.CompareReplicasAsync();
            await cluster.StartAsync();
        }

        foreach (string topic in topics)
            await cluster.VerifyAsync(topic);
        await cluster.Brokers.StopAsync();
        return $"{topics.Length} rounds, nothing acknowledged was lost";
    }
}
