using Broker.Client;
using Broker.Client.Administration;
using Broker.Client.Health;
using Broker.Model;
using Broker.Protocol.Admin.Health;
using Broker.Protocol.Messages;

namespace Broker.Workflows.Deployment.Restarting;

/// <summary>The result for one broker.</summary>
/// <param name="Blockers">In a preview, why the broker cannot be stopped now.</param>
/// <param name="NewVersion">Null in a preview.</param>
internal sealed record BrokerRestart(
    BrokerDescription Broker, string[] Command, string Version, string? NewVersion, string[] Blockers);

/// <summary>
/// Restarts brokers one at a time. The cluster decides whether a broker can stop and whether it is ready, and a restart
/// counts only if another process responds afterwards, whatever the command's exit code was.
/// </summary>
internal sealed class RollingRestart(
    BrokerClient client, IHostCommand command, TimeSpan timeout, Action<string> progress)
{
    /// <summary>The time for a controlled shutdown, which transfers leaderships and flushes every partition.</summary>
    public static readonly TimeSpan StopLimit = TimeSpan.FromMinutes(2);

    /// <summary>A command may return before the controlled shutdown has ended.</summary>
    private static readonly TimeSpan StopTimeout = StopLimit + TimeSpan.FromSeconds(30);

    private BrokerId[]? _selected;

    /// <summary>The brokers that are not known to have restarted, in their order.</summary>
    public List<BrokerDescription> Remaining { get; } = [];

    /// <summary>
    /// Selects the brokers. It fails while one is down, which an upgrade would otherwise leave out, and if the cluster
    /// is so old that an upgraded broker could not join it.
    /// </summary>
    /// <param name="selected">Null for all.</param>
    public async Task PlanAsync(BrokerId[]? selected, CancellationToken token)
    {
        _selected = selected;
        ClusterDescription cluster = await client.Admin.DescribeClusterAsync(token);
        await client.Features.RequireFloorAsync("no broker was restarted", token);
        if (await FindDownAsync(token) is [var missing, ..])
        {
            throw new IOException($"broker {missing} is down, so nothing was restarted. Start it on its host, "
                + "unregister it if it is gone for good, or name the others with --brokers.");
        }

        if (selected?.Except(cluster.Brokers.Select(broker => broker.Id)).ToArray() is [var unknown, ..])
            throw new UsageException($"--brokers: broker {unknown} is not running in this cluster");

        Remaining.AddRange(cluster.Brokers.Where(each => IsSelected(each.Id)).OrderBy(each => each.Id));
        Remaining.ForEach(broker => command.For(broker));
    }

    /// <summary>Reports the commands, and why a broker could not be stopped now.</summary>
    public async Task<List<BrokerRestart>> PreviewAsync(CancellationToken token)
    {
        List<BrokerRestart> results = [];
        foreach (BrokerDescription broker in Remaining)
        {
            DiagnosticsResponse running = await DescribeAsync(broker, token);
            string version = VersionOf(running);
            progress($"broker {broker.Id}, version {version}: would run {CommandFor(broker)}");
            string[] blockers = [.. ObstaclesOf(running).Union(await FindBlockersAsync(broker, token))];
            foreach (string blocker in blockers.Take(5))
                progress($"  it cannot be stopped now: {blocker}");
            results.Add(new(broker, command.For(broker), version, null, blockers));
        }

        return results;
    }

    /// <exception cref="IOException">A step has failed; no later broker was touched.</exception>
    public async Task<List<BrokerRestart>> RunAsync(CancellationToken token)
    {
        List<BrokerRestart> results = [];
        while (Remaining is not [])
        {
            RequireStartable(await Task.WhenAll(Remaining.Select(broker => DescribeAsync(broker, token))));
            while (Remaining is [var broker, ..])
            {
                int total = results.Count + Remaining.Count;
                progress($"[{results.Count + 1}/{total}] broker {broker.Id} on {broker.Address.Host}");
                results.Add(await RestartAsync(broker, token));
            }

            await PlanAgainAsync([.. results.Select(each => each.Broker.Id)], token);
        }

        return results;
    }

    public static string VersionOf(DiagnosticsResponse broker) => broker.Version.Split('\n')[0].Split(": ")[^1];

    private bool IsSelected(BrokerId broker) => _selected?.Contains(broker) != false;

    private string CommandFor(BrokerDescription broker) => string.Join(' ', command.For(broker).Select(Shell.Quote));

    private async Task<BrokerRestart> RestartAsync(BrokerDescription broker, CancellationToken token)
    {
        if (!await UntilAsync(() => FindBlockersAsync(broker, token), timeout, token))
            throw new IOException($"broker {broker.Id} cannot be stopped without an outage, and still runs.");

        DiagnosticsResponse before = await DescribeAsync(broker, token);
        RequireStartable(before);
        progress($"  running {CommandFor(broker)}");
        if (await command.RunAsync(broker, token) is not 0 and var code)
            throw new IOException($"the command for broker {broker.Id} exited with {code}. Check that broker.");

        DiagnosticsResponse after = await AwaitNewProcessAsync(broker, before, token);
        Remaining.Remove(broker);
        if (!await UntilAsync(() => FindUnreadyAsync(broker.Id, token), timeout, token))
            throw new IOException($"broker {broker.Id} restarted, but is not ready. See 'broker cluster health'.");
        (string old, string now) = (VersionOf(before), VersionOf(after));
        progress(old == now ? $"  ready, still with version {now}" : $"  ready, with version {now} instead of {old}");
        return new(broker, command.For(broker), old, now, []);
    }

    /// <summary>Finds a broker that has failed since its restart, and adds those that have joined meanwhile.</summary>
    private async Task PlanAgainAsync(BrokerId[] restarted, CancellationToken token)
    {
        BrokerDescription[] joined = [];
        if (!await UntilAsync(FindObstaclesAsync, timeout, token))
            throw new IOException("a broker has failed during the restart. See 'broker cluster health'.");
        Remaining.AddRange(joined);

        async Task<IEnumerable<string>> FindObstaclesAsync()
        {
            ClusterDescription cluster = await client.Admin.DescribeClusterAsync(token);
            BrokerDescription[] running = [.. cluster.Brokers.Where(at => IsSelected(at.Id)).OrderBy(at => at.Id)];
            joined = [.. running.ExceptBy(restarted, each => each.Id)];

            // The cluster lists a failed broker until its session expires.
            await Task.WhenAll(running.Select(broker => DescribeAsync(broker, token)));
            return (await FindDownAsync(token)).Select(id => $"broker {id} is down");
        }
    }

    private async Task<BrokerId[]> FindDownAsync(CancellationToken token)
    {
        ClusterHealthReport health = await ClusterHealthCheck.RunAsync(client, token);
        return [.. health.Down.Union(health.VotersDown).Union(await FindFencedAsync(token)).Where(IsSelected)];
    }

    private static IReadOnlyList<string> ObstaclesOf(DiagnosticsResponse broker) => broker.NextStart?.Obstacles ?? [];

    // Waiting would not fix a file. A broker also reports this during an upgrade, when can-stop cannot query it yet.
    private void RequireStartable(params DiagnosticsResponse[] brokers)
    {
        string[] obstacles = [.. brokers.SelectMany(ObstaclesOf)];
        foreach (string obstacle in obstacles)
            progress($"  {obstacle}");
        if (obstacles.Length > 0)
            throw new IOException($"{obstacles[0]}. It was not stopped.");
    }

    // Health omits a stopped broker without replicas.
    private async Task<IEnumerable<BrokerId>> FindFencedAsync(CancellationToken token)
    {
        DescribeClusterResponse response =
            await client.SendToControllerAsync(new DescribeClusterRequest { IncludeFencedBrokers = true }, token);
        return response.Brokers.Where(each => each.IsFenced).Select(each => each.BrokerId);
    }

    private Task<bool> UntilAsync(
        Func<Task<IEnumerable<string>>> findObstacles, TimeSpan limit, CancellationToken token) => Waiting.UntilAsync(
        async () =>
        {
            try
            {
                return await findObstacles();
            }
            catch (Exception e) when (Waiting.IsOutage(e))
            {
                return [e.Message];
            }
        },
        limit,
        progress,
        client.Options.Clock,
        token);

    private async Task<IEnumerable<string>> FindBlockersAsync(BrokerDescription broker, CancellationToken token) =>
        (await ClusterHealthCheck.FindStopBlockersAsync(client, [broker.Id], token)).Select(each => each.Reason);

    private Task<DiagnosticsResponse> DescribeAsync(BrokerDescription broker, CancellationToken token) =>
        ClusterHealthCheck.DescribeDiagnosticsAsync(client, broker, token);

    private async Task<DiagnosticsResponse> AwaitNewProcessAsync(
        BrokerDescription broker, DiagnosticsResponse before, CancellationToken token)
    {
        DiagnosticsResponse after = before;
        bool isSame = false;
        if (await UntilAsync(CheckAsync, timeout < StopTimeout ? timeout : StopTimeout, token)
            || (!isSame && timeout > StopTimeout && await UntilAsync(CheckAsync, timeout - StopTimeout, token)))
        {
            return after;
        }

        throw new IOException(isSame
            ? $"the command succeeded, but broker {broker.Id} has not restarted. Check the command and its host."
            : $"broker {broker.Id} has not come back. See its log on {broker.Address.Host}.");

        async Task<IEnumerable<string>> CheckAsync()
        {
            isSame = false;

            // The new process may advertise another address.
            ClusterDescription cluster = await client.Admin.DescribeClusterAsync(token);
            after = await DescribeAsync(cluster.Brokers.FirstOrDefault(each => each.Id == broker.Id) ?? broker, token);
            isSame = after.StartedAt == before.StartedAt;
            return isSame ? [$"the old process of broker {broker.Id} is still running"] : [];
        }
    }

    // The failures of other brokers are left to can-stop, because a restart may be their remedy.
    private async Task<IEnumerable<string>> FindUnreadyAsync(BrokerId id, CancellationToken token)
    {
        ClusterDescription cluster = await client.Admin.DescribeClusterAsync(token);
        if (cluster.Brokers.All(broker => broker.Id != id))
            return [$"broker {id} has not registered with the cluster"];

        ClusterHealthReport health = await ClusterHealthCheck.RunAsync(client, token);
        IEnumerable<HealthProblem> partitions =
            from partition in health.Partitions
            where partition.Partition.Replicas.Contains(id)
            where partition.Partition.Leader == BrokerId.None || partition.NotInSync.Contains(id)
                || partition.Faulty.Any(replica => replica.Broker == id)
            select partition.ToProblem();
        return health.ClusterProblems()
            .Where(problem => problem.Severity != HealthSeverity.Note && (problem.Broker ?? id) == id)
            .Concat(partitions).Select(problem => problem.Cause);
    }
}
