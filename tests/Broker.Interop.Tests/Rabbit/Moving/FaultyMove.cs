using System.Diagnostics;
using Broker.Client;
using Broker.Client.Administration;
using Xunit;

namespace Broker.Interop.Tests.Rabbit.Moving;

/// <summary>
/// Moves a quorum queue through each fault, in a seeded order, and repeats a fault until the returns would exceed the
/// queue's delivery limit. Each fault asserts that it has taken effect. The seed does not fix the timing.
/// </summary>
internal sealed class FaultyMove(MoveServers servers, int seed)
{
    private const string Queue = "jobs";

    private readonly Random _random = new(seed);
    private readonly HashSet<string> _arrived = [];
    private readonly List<string> _history = [];
    private int _published;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public async Task RunAsync(int limit)
    {
        Dictionary<string, object?> arguments = MoveServers.Quorum(limit);
        arguments["x-overflow"] = _random.Next(2) == 0 ? "drop-head" : "reject-publish";
        await servers.DeclareAsync(Queue, arguments);
        Func<int, Task>[] faults = [FillTargetAsync, RefuseWritesAsync, KillInTransferAsync, KillWhileStalledAsync];
        _random.Shuffle(faults);
        foreach (Func<int, Task> fault in faults)
        {
            await PublishAsync();
            await fault(limit + 1);
            _arrived.UnionWith(await servers.DrainTargetAsync(Queue));
            _history.Add($"{fault.Method.Name}: {_arrived.Count} arrived, {await ReadyAsync()} ready of {_published}");
        }

        (int code, string output) = await servers.MoveAsync("--queue", Queue, "--accept-data-loss", Queue);
        _arrived.UnionWith(await servers.DrainTargetAsync(Queue));
        string[] lost = [.. Enumerable.Range(0, _published).Select(BodyOf).Except(_arrived)];
        string report =
            $"seed {seed}, limit {limit}, {arguments["x-overflow"]}\n{string.Join('\n', _history)}\n{output}";
        TestContext.Current.TestOutputHelper?.WriteLine(report);
        Assert.True(lost is [], $"{lost.Length} message(s) did not arrive, such as {lost.FirstOrDefault()}; {report}");
        Assert.Equal((0, 0, _published), (code, await ReadyAsync(), _arrived.Count));
    }

    private static string BodyOf(int number) => $"{number}".PadRight(200, '.');

    private async Task<int> ReadyAsync() => (int)await servers.Source.MessageCountAsync(Queue, Token);

    private Task PublishAsync()
    {
        int count = _random.Next(40, 80);
        _published += count;
        return servers.PublishAsync(Queue, Enumerable.Range(_published - count, count).Select(BodyOf));
    }

    /// <summary>Returned messages take turns, so only in a new backlog does every run take the same one.</summary>
    private async Task StartNewBacklogAsync()
    {
        (int code, string output) = await servers.MoveAsync("--queue", Queue, "--accept-data-loss", Queue);
        Assert.True(code == 0, output);
        await PublishAsync();
    }

    private Task FillTargetAsync(int runs) =>
        RefuseAsync(runs, "broker.backlog.max.records", _random.Next(1, 30), "has reached its max-length");

    /// <summary>No check can foresee this refusal, since it depends on the message.</summary>
    private async Task RefuseWritesAsync(int runs)
    {
        await StartNewBacklogAsync();
        await RefuseAsync(runs, "max.message.bytes", 200, "max.message.bytes");
    }

    private async Task RefuseAsync(int runs, string config, int value, string problem)
    {
        await using BrokerClient client = await servers.Target.ConnectAsync(Token);
        await SetAsync($"{value}");
        for (int i = 0; i < runs; i++)
        {
            (int code, string output) = await servers.MoveAsync("--queue", Queue, "--accept-data-loss", Queue);
            Assert.True(code == 3 && output.Contains(problem, StringComparison.Ordinal), $"{code}: {output}");
        }

        await SetAsync(null);

        Task SetAsync(string? text) => client.Configs.AlterAsync(
            ConfigResourceType.Topic, Queue, new Dictionary<string, string?> { [config] = text }, Token);
    }

    private async Task KillInTransferAsync(int runs)
    {
        using IDisposable slow = servers.Target[1].SlowDisk(TimeSpan.FromMilliseconds(20));
        for (int i = 0; i < runs; i++)
        {
            await PublishAsync();
            int left = await ReadyAsync() - _random.Next(2, 30);
            await servers.KillMoveAsync(Queue, async () => await ReadyAsync() <= left);
        }
    }

    /// <summary>The target passes its checks, and then loses the write that the killed move was waiting for.</summary>
    private async Task KillWhileStalledAsync(int runs)
    {
        await StartNewBacklogAsync();
        for (int i = 0; i < runs; i++)
        {
            // After a restart, this also waits until the queue has a leader.
            _arrived.UnionWith(await servers.DrainTargetAsync(Queue));
            int ready = await ReadyAsync();
            Stopwatch? held = null;
            using (servers.Target[1].HangDisk())
            {
                await servers.KillMoveAsync(Queue, async () =>
                {
                    held = await ReadyAsync() < ready ? held ?? Stopwatch.StartNew() : null;
                    return held?.ElapsedMilliseconds > 500;
                });
                await servers.Target[1].CutPowerAsync();
            }

            await servers.Target[1].RestartAsync(Token);
            Assert.True(await ReadyAsync() >= ready, $"seed {seed}: the source dropped a message that the move held");
        }
    }
}
