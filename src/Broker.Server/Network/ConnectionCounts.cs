using Broker.Server.Configuration;
using Broker.Server.Configuration.Live;
using Broker.Storage;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Broker.Server.Network;

/// <summary>The number of client connections, in total, per listener and per address.</summary>
internal sealed class ConnectionCounts
{
    /// <summary>An exhausted heap admits this many more, for operators and consumers that can free memory.</summary>
    private const int Reserve = 64;

    private readonly Lock _gate = new();
    private readonly Dictionary<string, int> _byAddress = new(StringComparer.Ordinal);
    private readonly Dictionary<string, int> _byListener = new(StringComparer.Ordinal);
    private AddressLimits? _overrides;
    private int _total;
    private int? _ceiling;

    public HeapPressure Pressure { get; init; } = HeapPressure.OfProcess;

    public ILogger Logger { private get; init; } = NullLogger.Instance;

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
    public SettingDefinition? Enter(string address, ConnectionLimits limits, string listener = "")
    {
        lock (_gate)
        {
            int ofAddress = _byAddress.GetValueOrDefault(address);
            int ofListener = _byListener.GetValueOrDefault(listener);

            // Few connections cannot be the cause, and a restarted broker must let its clients return.
            _ceiling = Pressure.IsExhausted ? _ceiling ?? Math.Max(_total + Reserve, limits.MaxConnections / 4) : null;
            if (_total >= limits.MaxConnections || _total >= _ceiling)
                return Settings.Connections;

            if (ofListener >= limits.OfListener(listener, Settings.Connections))
                return ListenerLimits.Connections;

            // Values of an older release, or of two scopes, can admit no address. No client could then correct them.
            AddressLimits overrides = OverridesOf(limits);
            bool isOverridden = overrides.ByAddress.TryGetValue(address, out int allowed);
            if (ofAddress >= (isOverridden ? allowed : limits.MaxConnectionsPerAddress)
                && (limits.MaxConnectionsPerAddress > 0 || overrides.AdmitsAny))
            {
                return isOverridden ? Settings.ConnectionOverrides : Settings.ConnectionsPerAddress;
            }

            _byListener[listener] = ofListener + 1;
            _byAddress[address] = ofAddress + 1;
            _total++;
            return null;
        }
    }

    public void Leave(string address, string listener = "")
    {
        lock (_gate)
        {
            _total--;
            _byListener[listener]--;
            if (--_byAddress[address] == 0)
                _byAddress.Remove(address);
        }
    }

    private AddressLimits OverridesOf(ConnectionLimits limits)
    {
        if (_overrides?.Text == limits.AddressOverrides)
            return _overrides;

        _overrides = AddressLimits.Parse(limits.AddressOverrides)!;
        if (_overrides.HostNames.Count > 0)
            NetworkLog.HostNamesIgnored(Logger, string.Join(", ", _overrides.HostNames));
        return _overrides;
    }
}
