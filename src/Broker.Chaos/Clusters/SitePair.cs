using System.Text;
using System.Text.Json;
using Broker.Client;
using Broker.Model;
using Broker.Protocol;

namespace Broker.Chaos.Clusters;

/// <summary>The two sites of a run, which it operates with <c>broker site</c>, as an operator would.</summary>
internal sealed class SitePair
{
    private static readonly TimeSpan StandbyTimeout = TimeSpan.FromMinutes(3);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(500);

    private readonly NodeCluster _cluster;

    /// <summary>Adds the sites to each broker's configuration. The user's settings stay.</summary>
    public SitePair(NodeCluster cluster, string folder)
    {
        _cluster = cluster;
        string store = new Uri(Directory.CreateDirectory(Path.Combine(folder, "site-store")).FullName).AbsoluteUri;
        ILookup<string, int> ids = cluster.All.ToLookup(NameOf, node => node.Id);
        foreach (Node node in cluster.All)
        {
            node.AddSettings(
            [
                new("remote.storage.url", store),
                new("site.name", NameOf(node)),
                new("site.brokers", string.Join(',', ids[NameOf(node)])),
                new("site.standby", cluster.Nodes.Contains(node) ? "false" : "true"),
            ]);
        }
    }

    /// <summary>Gets the records that each failover has lost.</summary>
    public required Action<IReadOnlyList<ConsumedRecord>> OnLoss { get; init; }

    public string ActiveName => NameOf(_cluster.Nodes[0]);

    private Node[] Standbys => [.. _cluster.All.Except(_cluster.Nodes)];

    public async Task StartStandbysAsync(CancellationToken token)
    {
        await Task.WhenAll(Standbys.Select(node => node.StartAsync()));
        await WaitForStandbysAsync("ready", hosts => hosts.All(IsReady), token);
    }

    /// <summary>Waits until the backup has the run's topics and users, which a site loss must not take.</summary>
    public Task WaitForPointAsync(CancellationToken token)
    {
        DateTimeOffset now = DateTimeOffset.UtcNow;
        return UntilAsync(
            "a backup point",
            status => status.TryGetProperty("pointTime", out JsonElement time) && time.GetDateTimeOffset() > now,
            token);
    }

    public Task SwitchAsync() => MoveAsync("switch");

    /// <summary>Call it after the active site has ended.</summary>
    public async Task FailOverAsync()
    {
        // An earlier fault may have left the latest point partial.
        string point = $"{(await StatusAsync()).GetProperty("lastCompletePoint")}";
        await MoveAsync("failover", "--old-site-stopped", "--point", point);
    }

    /// <summary>Restarts the lost site, which must retire, and makes it a standby.</summary>
    /// <returns>The number of lost records.</returns>
    public async Task<int> RescueAsync()
    {
        await Task.WhenAll(Standbys.Select(node => node.StartAsync()));
        await WaitForStandbysAsync("retired", hosts => hosts.All(NeedsRescue), CancellationToken.None);
        ConsumedRecord[] lost = await RescueAndRejoinAsync();
        OnLoss(lost);
        return lost.Length;
    }

    /// <summary>
    /// After a switch, a host with records that the backup lacks stays retired until it is rescued and rejoined. What
    /// the rescue finds does not go to <see cref="OnLoss"/>, because a switch must keep every acknowledged record.
    /// </summary>
    /// <returns>The number of rescued records; null if the old site has become a standby by itself.</returns>
    public async Task<int?> RejoinIfRetiredAsync()
    {
        await Task.WhenAll(Standbys.Select(node => node.StartAsync()));
        bool isRetired = false;
        await WaitForStandbysAsync(
            "ready or retired",
            hosts =>
            {
                isRetired = hosts.Any(NeedsRescue);
                return hosts.All(host => NeedsRescue(host) || IsReady(host));
            },
            CancellationToken.None);
        return isRetired ? (await RescueAndRejoinAsync()).Length : null;
    }

    private static bool IsReady(JsonElement host) => host.GetProperty("state").ValueEquals("ready");

    // A host that has found all its records is also retired after a switch, until the new site's first point.
    private static bool NeedsRescue(JsonElement host) => host.GetProperty("state").ValueEquals("retired")
        && host.TryGetProperty("reason", out JsonElement reason)
        && reason.ValueEquals(ErrorText.NameOf(RefusalReason.NeedsRescue));

    private static ConsumedRecord Parse(string line)
    {
        JsonElement json = JsonElement.Parse(line);
        JsonElement[] headers = json.TryGetProperty("headers", out JsonElement all) ? [.. all.EnumerateArray()] : [];
        return new(
            new(json.GetProperty("topic").GetString()!, json.GetProperty("partition").GetInt32()),
            new Offset(json.GetProperty("offset").GetInt64()), default, BytesOf(json, "key"), BytesOf(json, "value"),
            [.. headers.Select(each => KeyValuePair.Create($"{each.GetProperty("key")}", BytesOf(each, "value")))]);
    }

    private static byte[]? BytesOf(JsonElement json, string name) =>
        json.TryGetProperty($"{name}Base64", out JsonElement encoded) ? encoded.GetBytesFromBase64()
        : json.TryGetProperty(name, out JsonElement text) && text.GetString() is { } utf8 ? Encoding.UTF8.GetBytes(utf8)
        : null;

    private string NameOf(Node node) => node.Host <= _cluster.Nodes.Count ? "a" : "b";

    private async Task<ConsumedRecord[]> RescueAndRejoinAsync()
    {
        string output = await RunAsync(Standbys[0], ["rescue", .. Standbys.Select(node => node.Data)]);
        foreach (Node node in Standbys)
            await RunAsync(node, ["rejoin", "--yes", "--accept-data-loss"]);
        return [.. output.Split('\n').Where(line => line.StartsWith('{')).Select(Parse)];
    }

    private async Task MoveAsync(params string[] command)
    {
        Node[] standbys = Standbys;
        await RunAsync(standbys[0], [.. command, "--to", NameOf(standbys[0]), "--yes"]);
        _cluster.Nodes = standbys;
        await _cluster.StartAsync(CancellationToken.None);
    }

    /// <summary>Waits until the standby's hosts, as <c>site status</c> lists them, meet a condition.</summary>
    private Task WaitForStandbysAsync(string what, Func<JsonElement[], bool> holds, CancellationToken token) =>
        UntilAsync(
            $"the hosts of site {NameOf(Standbys[0])} to be {what}",
            status => status.GetProperty("isRunning").GetBoolean()
                && status.GetProperty("standbys").EnumerateArray()
                    .SelectMany(site => site.GetProperty("hosts").EnumerateArray()).ToArray() is var hosts
                && hosts.Length == Standbys.Length && holds(hosts),
            token);

    private Task UntilAsync(string what, Func<JsonElement, bool> holds, CancellationToken token) => Deadline.UntilAsync(
        what, StandbyTimeout,
        async () =>
        {
            await Task.Delay(PollInterval, token);
            return await StatusAsync() is { ValueKind: JsonValueKind.Object } status && holds(status);
        },
        token);

    /// <summary>Undefined while the store has no sites.</summary>
    private async Task<JsonElement> StatusAsync()
    {
        (_, string output) =
            await Tool.TryAsync(_cluster.Executable[0], Arguments(Standbys[0], ["status", "--format", "json"]));
        return output.StartsWith('{') ? JsonElement.Parse(output) : default;
    }

    private Task<string> RunAsync(Node host, string[] command) =>
        Tool.RunAsync(_cluster.Executable[0], Arguments(host, command));

    private string[] Arguments(Node host, string[] command) =>
        [.. _cluster.Executable.Skip(1), "site", .. command, "--config", host.ConfigurationFile];
}
