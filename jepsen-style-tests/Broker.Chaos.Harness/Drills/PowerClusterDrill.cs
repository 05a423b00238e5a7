using System.CommandLine;
using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Broker.Chaos.Clusters;
using Broker.Chaos.Faults.Storage;
using Broker.Client;

namespace Broker.Chaos.Harness.Drills;

/// <summary><c>scripts/chaos power-cut cluster</c> and <c>relaxed</c>: all brokers lose power at once.</summary>
internal sealed partial class PowerClusterDrill : PowerCutDrill
{
    private const int Records = 400_000;

    private readonly bool _isRelaxed;
    private readonly Option<int> _rounds;
    private readonly Option<int> _seed;
    private readonly Option<string[]> _set = new("--set") { Description = "A broker setting, KEY=VALUE" };

    public PowerClusterDrill(bool isRelaxed)
        : base(
            isRelaxed ? "relaxed" : "cluster",
            isRelaxed
                ? "Cut the power under a relaxed topic; only the range that the new leader logs may be lost"
                : "Cut the power under load; every acknowledged record and topic must survive")
    {
        _isRelaxed = isRelaxed;
        _rounds = AddNumber("--rounds", 3, "The number of cuts");
        _seed = AddNumber("--seed", 1, "Decides the moments of the cuts", least: int.MinValue);
        Options.Add(_set);
    }

    protected override async Task<string> PlayAsync(ParseResult parsed, string folder, CancellationToken token)
    {
        Dictionary<string, string> settings = [];
        foreach (string[] pair in (parsed.GetValue(_set) ?? []).Select(setting => setting.Split('=', 2)))
            settings[pair[0]] = ValueOf(pair.ElementAtOrDefault(1) ?? "");
        Random dice = new(parsed.GetValue(_seed));
        string[] topics = [.. Enumerable.Range(1, parsed.GetValue(_rounds)).Select(round => $"cut-{round}")];
        await using DrillCluster cluster = NewCluster(folder, token, settings);
        await cluster.StartAsync(FormatOf(parsed, 6144));
        int lost = 0;
        foreach (string topic in topics)
        {
            if (_isRelaxed)
                lost += await CutRelaxedAsync(cluster, topic, dice, token);
            else
                await CutAsync(cluster, topic, dice, token);
            await cluster.CompareReplicasAsync();
            await cluster.StartAsync();
        }

        foreach (string topic in _isRelaxed ? [] : topics)
            await cluster.VerifyAsync(topic);
        await cluster.Brokers.StopAsync();
        return !_isRelaxed ? $"{topics.Length} power cuts, nothing acknowledged was lost"
            : lost > 0 ? $"{topics.Length} power cuts, {lost} records lost, all in the reported range"
            : throw new ClusterException("nothing was lost: the test is inconclusive");
    }

    private static async Task CutAsync(DrillCluster cluster, string topic, Random dice, CancellationToken token)
    {
        await cluster.CreateTopicAsync(topic);
        using BulkLoad load = cluster.StartLoad(topic, $"produce -n {Records} -i --deadline 150");
        await load.WaitForAcksAsync(token);
        using CancellationTokenSource cut = CancellationTokenSource.CreateLinkedTokenSource(token);
        Task<List<string>> creating = CreateTopicsAsync(cluster, topic, cut.Token);
        await Task.Delay(TimeSpan.FromSeconds(1 + (2 * dice.NextDouble())), token);
        cluster.Say($"{topic}: cutting the power{(load.IsRunning ? "" : " after the load")}");
        await cluster.InjectAsync(new PowerLoss(), cluster.Brokers.Nodes, cut.CancelAsync);
        cluster.Say($"{topic}: {await load.ExpectAsync(Records, TimeSpan.FromSeconds(200), token)}");
        await cluster.VerifyAsync(topic);
        List<string> created = await creating;
        foreach (string each in created)
            await cluster.LeadersAsync(each);
        cluster.Say($"{topic}: all {created.Count} topics that were created meanwhile exist");
    }

    /// <returns>The topics whose creation was acknowledged.</returns>
    private static async Task<List<string>> CreateTopicsAsync(
        DrillCluster cluster, string prefix, CancellationToken until)
    {
        List<string> created = [];
        try
        {
            while (await Deadline.SleepAsync(TimeSpan.FromMilliseconds(20), until))
            {
                await cluster.CreateTopicAsync($"{prefix}-{created.Count}");
                created.Add($"{prefix}-{created.Count}");
            }
        }
        catch (Exception failure) when (failure is RequestException or UnreachableException or IOException)
        {
            // The power has failed.
        }

        return created;
    }

    /// <returns>The number of acknowledged records in the range that may be lost.</returns>
    private static async Task<int> CutRelaxedAsync(
        DrillCluster cluster, string topic, Random dice, CancellationToken token)
    {
        await cluster.CreateTopicAsync(topic, new Dictionary<string, string?> { ["broker.durability"] = "relaxed" });
        using BulkLoad load = cluster.StartLoad(topic, "paced -r 5000 -d 60");
        await load.WaitForAcksAsync(token);
        await Task.Delay(TimeSpan.FromSeconds(3 + (5 * dice.NextDouble())), token);
        await cluster.InjectAsync(new PowerLoss(), cluster.Brokers.Nodes, () => Task.Run(load.Dispose, token));
        if (await cluster.Brokers.FindMissingAsync(token) is { } missing)
            throw new ClusterException($"the cluster did not recover; missing: {missing}");

        Dictionary<string, long> firstLost = cluster.Brokers.Nodes
            .SelectMany(node => UncleanElection().Matches(File.ReadAllText(node.LogFile)))
            .Where(match => match.Groups["topic"].Value == topic)
            .GroupBy(match => match.Groups["partition"].Value, match => Number(match.Groups["offset"].Value))
            .ToDictionary(partition => partition.Key, partition => partition.Min());
        if (firstLost.Count != DrillCluster.Partitions)
            throw new ClusterException($"only {firstLost.Count} partitions of {topic} logged an unclean election");

        // A line has a record's number, partition and offset. The kill may have truncated the last one.
        string[] acked = (await File.ReadAllTextAsync(load.Acked, token)).Split('\n')[..^1];
        string[] kept = [.. acked.Where(line => line.Split(' ') is var at && Number(at[2]) < firstLost[at[1]])];
        await File.WriteAllLinesAsync(load.Acked, kept, token);
        cluster.Say($"{topic}: {acked.Length - kept.Length} of {acked.Length} acknowledged records may be lost");
        await cluster.VerifyAsync(topic, isStrict: false);
        using BulkLoad again = cluster.StartLoad(topic, "produce -n 10000 -i", $"{topic}-again");
        await again.ExpectAsync(10_000, TimeSpan.FromMinutes(2), token);
        return acked.Length - kept.Length;
    }

    /// <summary>A setting may be given as a JSON list or string.</summary>
    private static string ValueOf(string text)
    {
        try
        {
            JsonNode? value = JsonNode.Parse(text);
            return value is JsonArray list ? string.Join(',', list.Select(item => $"{item}")) : $"{value}";
        }
        catch (JsonException)
        {
            return text;
        }
    }

    private static long Number(string text) => long.Parse(text, CultureInfo.InvariantCulture);

    [GeneratedRegex(@"(?<topic>\S+)-(?<partition>\d+): unclean election in term .* from offset (?<offset>\d+) on")]
    private static partial Regex UncleanElection();
}
