using Broker.Chaos.Clusters;

namespace Broker.Chaos.Faults.Storage;

internal sealed class OldSnapshot : Loss
{
    /// <summary>Long enough for the broker to acknowledge records, and for its peers to record its progress.</summary>
    private static readonly TimeSpan Age = TimeSpan.FromSeconds(5);

    /// <summary>A stopped process still completes the system calls that it has begun.</summary>
    private static readonly TimeSpan StopDelay = TimeSpan.FromMilliseconds(200);

    private DateTime _takenAt;
    private int _changed;

    public override string Name => "old-snapshot";

    public override string Description => "one broker restarts from a 5 s old snapshot of its volume";

    public override string? Effect => _changed > 0 ? $"{_changed} files were rolled back" : null;

    public override async Task<string> BeginAsync(Rig rig, IReadOnlyList<Node> victims, Random dice)
    {
        Node node = victims[0];
        string snapshot = $"{node.Home}.snapshot";
        node.Pause();
        try
        {
            await Task.Delay(StopDelay);
            await CopyAsync(node.Data, snapshot);
            _takenAt = DateTime.UtcNow;
        }
        finally
        {
            node.Resume();
        }

        await Task.Delay(Age);
        string result = await base.BeginAsync(rig, victims, dice);
        await CopyAsync(snapshot, node.Data);
        Directory.Delete(snapshot, recursive: true);

        // A later power loss must not undo the copy.
        await Tool.RunAsync("sync", ["-f", node.Data]);
        return result;
    }

    protected override string Lose(Node node, Random dice)
    {
        _changed = new DirectoryInfo(node.Data).EnumerateFiles("*", SearchOption.AllDirectories)
            .Count(file => file.LastWriteTimeUtc > _takenAt);
        Directory.Delete(node.Data, recursive: true);
        return _changed > 0 ? "the snapshot was restored" : NoEffect;
    }

    private static Task<string> CopyAsync(string from, string to) => Tool.RunAsync("cp", ["-a", from, to]);
}
