using Broker.Chaos.Clusters;

namespace Broker.Chaos.Faults.Hosts;

/// <summary>Throttles a process as an exhausted CPU quota does, without the privileges that a cgroup needs.</summary>
internal sealed class StarvedCpu : HostFault
{
    /// <summary>Below the election timeout, so that Raft alone does not replace the leader.</summary>
    private static readonly TimeSpan Stopped = TimeSpan.FromMilliseconds(500);

    private static readonly TimeSpan Running = TimeSpan.FromMilliseconds(50);

    private volatile bool _isActive;

    public override string Name => "starved-cpu";

    public override string Description => "one broker runs for only 50 ms in every 550 ms";

    protected override Task<(string Detail, Func<Task<string?>> Heal)> InjectAsync(Rig rig, Node target, Random dice)
    {
        _isActive = true;
        Task<string?> throttling = ThrottleAsync(rig.Cluster, target);
        return Task.FromResult<(string, Func<Task<string?>>)>(("", HealAsync));

        Task<string?> HealAsync()
        {
            _isActive = false;
            return throttling;
        }
    }

    private async Task<string?> ThrottleAsync(NodeCluster cluster, Node target)
    {
        int delayed = 0;
        while (_isActive)
        {
            target.Pause();
            Task<bool> response = cluster.IsReadyAsync(target);
            await Task.Delay(Stopped);
            delayed += response.IsCompleted ? 0 : 1;
            target.Resume();
            await Task.Delay(Running);
        }

        return delayed > 0 ? $"{delayed} requests waited for the CPU" : null;
    }
}
