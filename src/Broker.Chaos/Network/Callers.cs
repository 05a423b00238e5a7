using System.Collections.Concurrent;

namespace Broker.Chaos.Network;

/// <summary>
/// Finds the broker that opened a loopback connection: the kernel returns the socket's inode, and the broker has that
/// inode among its descriptors. Connections that arrive together share one search of the descriptors. Thread-safe.
/// </summary>
internal sealed class Callers
{
    /// <summary>The caller is not a broker.</summary>
    public const int Unknown = 0;

    private readonly ConcurrentDictionary<int, Func<IEnumerable<int>>> _processes = new();
    private readonly Lock _gate = new();
    private Task<Dictionary<SocketPorts, int>> _lastSearch = Task.FromResult(new Dictionary<SocketPorts, int>());

    /// <summary>The connections of the search that has not started yet.</summary>
    private HashSet<SocketPorts> _waiting = [];

    public void Track(int broker, int process) => Track(broker, () => [process]);

    /// <summary>Tracks a caller that consists of several processes.</summary>
    public void Track(int caller, Func<IEnumerable<int>> processes) => _processes[caller] = processes;

    /// <summary>Returns the id of the broker whose connection has these ports, or <see cref="Unknown"/>.</summary>
    public async Task<int> FindAsync(int callerPort, int listenerPort)
    {
        SocketPorts ports = new(callerPort, listenerPort);
        return (await Enqueue(ports)).GetValueOrDefault(ports, Unknown);
    }

    private static string[] OpenFilesOf(int process)
    {
        try
        {
            return
            [
                .. Directory.EnumerateFiles($"/proc/{process}/fd").Select(file => new FileInfo(file).LinkTarget ?? ""),
            ];
        }
        catch (Exception gone) when (gone is IOException or UnauthorizedAccessException)
        {
            return [];
        }
    }

    private Task<Dictionary<SocketPorts, int>> Enqueue(SocketPorts ports)
    {
        lock (_gate)
        {
            if (_waiting.Count == 0)
            {
                _lastSearch = _lastSearch.ContinueWith(
                    _ => Search(), CancellationToken.None, TaskContinuationOptions.LongRunning, TaskScheduler.Default);
            }

            _waiting.Add(ports);
            return _lastSearch;
        }
    }

    private Dictionary<SocketPorts, int> Search()
    {
        HashSet<SocketPorts> wanted;
        lock (_gate)
            (wanted, _waiting) = (_waiting, []);

        Dictionary<string, SocketPorts> missing = [];
        foreach ((SocketPorts ports, uint inode) in SocketTable.InodesOf(wanted))
            missing[$"socket:[{inode}]"] = ports;

        Dictionary<SocketPorts, int> callers = [];
        foreach (var (broker, processes) in _processes.TakeWhile(_ => missing.Count > 0))
        {
            foreach (string file in processes().SelectMany(OpenFilesOf))
            {
                if (missing.Remove(file, out SocketPorts ports))
                    callers[ports] = broker;
            }
        }

        return callers;
    }
}
