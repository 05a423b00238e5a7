using Broker.Server.Configuration;
using Broker.Storage;

namespace Broker.Server.Network;

/// <summary>The number of client connections, in total and per address.</summary>
internal sealed class ConnectionCounts
{
    /// <summary>An exhausted heap admits this many more, for operators and consumers that can free memory.</summary>
    private const int Reserve = 64;

    private readonly Lock _gate = new();
    private readonly Dictionary<string, int> _byAddress = new(StringComparer.Ordinal);
    private int _total;
    private int? _ceiling;

    public HeapPressure Pressure { get; init; } = HeapPressure.OfProcess;

    public int Total => Volatile.Read(ref _total);

    /// <summary>Whether an exhausted heap admits no further connection.</summary>
    public bool IsAtCeiling
    {
        get
        {
            lock (_gate)
                return Pressure.IsExhausted && _total >= _ceiling;
        }
    }

    /// <summary>For the log.</summary>
    public string NameOf(SettingDefinition limit) => IsAtCeiling ? "the lack of memory" : limit.Key;

    /// <summary>Counts a new connection and returns null, or returns the limit that it would exceed.</summary>
    public SettingDefinition? Enter(string address, ConnectionLimits limits)
    {
        lock (_gate)
        {
            int ofAddress = _byAddress.GetValueOrDefault(address);

            // Few connections cannot be the cause, and a restarted broker must let its clients return.
            _ceiling = Pressure.IsExhausted ? _ceiling ?? Math.Max(_total + Reserve, limits.MaxConnections / 4) : null;
            if (_total >= limits.MaxConnections || _total >= _ceiling)
                return Settings.Connections;

            if (ofAddress >= limits.MaxConnectionsPerAddress)
                return Settings.ConnectionsPerAddress;

            _byAddress[address] = ofAddress + 1;
            _total++;
            return null;
        }
    }

    public void Leave(string address)
    {
        lock (_gate)
        {
            _total--;
            if (--_byAddress[address] == 0)
                _byAddress.Remove(address);
        }
    }
}
