using System.Collections.Concurrent;
using System.Globalization;

namespace Broker.Chaos.Network;

/// <summary>
/// Finds the broker that opened a loopback connection, in the kernel's socket tables. Reading them is slow, so all
/// waiting connections share one scan. With a scan each, brokers time out and reconnect faster than they are served.
/// Thread-safe.
/// </summary>
internal sealed class Callers
{
    /// <summary>The caller is not a broker.</summary>
    public const int Unknown = 0;

    private const int LocalAddress = 1;
    private const int RemoteAddress = 2;
    private const int SocketNumber = 9;

    private static readonly string[] Tables = ["/proc/net/tcp", "/proc/net/tcp6"];

    private readonly ConcurrentDictionary<int, int> _processes = new();
    private readonly Lock _gate = new();
    private Task<Dictionary<(int, int), int>> _lastScan = Task.FromResult(new Dictionary<(int, int), int>());
    private bool _isQueued;

    public void Track(int broker, int process) => _processes[broker] = process;

    /// <summary>Returns the id of the broker whose connection has these ports, or <see cref="Unknown"/>.</summary>
    public async Task<int> FindAsync(int callerPort, int listenerPort) =>
        (await NextScan()).GetValueOrDefault((callerPort, listenerPort), Unknown);

    private static int PortOf(string address) =>
        int.Parse(address.AsSpan(address.Length - 4), NumberStyles.HexNumber, CultureInfo.InvariantCulture);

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

    // A scan that has already started may miss the caller's connection.
    private Task<Dictionary<(int, int), int>> NextScan()
    {
        lock (_gate)
        {
            if (!_isQueued)
            {
                _isQueued = true;
                _lastScan = _lastScan.ContinueWith(
                    _ => Scan(), CancellationToken.None, TaskContinuationOptions.LongRunning, TaskScheduler.Default);
            }

            return _lastScan;
        }
    }

    private Dictionary<(int, int), int> Scan()
    {
        lock (_gate)
        {
            _isQueued = false;
        }

        Dictionary<string, int> owners = [];
        foreach ((int broker, int process) in _processes)
        {
            foreach (string file in OpenFilesOf(process))
                owners[file] = broker;
        }

        Dictionary<(int, int), int> callers = [];
        foreach (string line in Tables.Where(File.Exists).SelectMany(table => File.ReadLines(table).Skip(1)))
        {
            string[] fields = line.Split(' ', StringSplitOptions.RemoveEmptyEntries);
            if (owners.TryGetValue($"socket:[{fields[SocketNumber]}]", out int owner))
                callers[(PortOf(fields[LocalAddress]), PortOf(fields[RemoteAddress]))] = owner;
        }

        return callers;
    }
}
