using Broker.Model;

namespace Broker.Server.Node;

/// <summary>
/// The candidate addresses of one peer, and the one to dial. Any source may be out of date, so an address is kept while
/// it has a session, and the candidates are tried in turn while it has none. Not thread-safe.
/// </summary>
/// <remarks>A <c>session</c> argument is the process connected at <see cref="Current"/>, or null.</remarks>
internal sealed class PeerRoute(HostAndPort? configured)
{
    /// <summary>Ticks of one second that an address is tried for at first.</summary>
    public const int AttemptTicks = 3;

    /// <summary>The time doubles after each round of all addresses, because connecting may just be slow.</summary>
    public const int MaxAttemptTicks = 12;

    /// <summary>Ticks that a process at a new address has to register before the old address is tried again.</summary>
    public const int RegistrationTicks = 15;

    private readonly HostAndPort? _configured = configured;
    private HostAndPort? _registered;
    private HostAndPort? _announced;
    private HostAndPort? _relayed;
    private ProcessIncarnation? _liveProcess;
    private int _failedTicks;
    private int _attemptTicks = AttemptTicks;
    private int _unregisteredTicks;

    /// <summary>Null until the peer is configured, registered or required: an announcement is not enough.</summary>
    public HostAndPort? Current { get; private set; } = configured;

    /// <summary>Records the peer's registration; <paramref name="liveProcess"/> is null if it is fenced.</summary>
    public void Register(HostAndPort address, ProcessIncarnation? liveProcess, ProcessIncarnation? session)
    {
        bool hasMoved = _registered is not null && _registered != address;
        (_registered, _liveProcess) = (address, liveProcess);
        if (Current is null)
            Use(_announced ?? address);
        else if (hasMoved && (session is null || session != liveProcess))
            Use(address);
    }

    /// <summary>Records the address that the peer reports for itself.</summary>
    public void Announce(HostAndPort address, ProcessIncarnation? session)
    {
        if (session is null && Current is not null && (address != _announced || address == _registered))
            Use(address);
        _announced = address;
    }

    /// <summary>Records the address at which a third broker is connected to the peer.</summary>
    public void Relay(HostAndPort address) => _relayed = address;

    /// <summary>Dials the peer, if any address is known, because it is a metadata voter.</summary>
    public void Require() => Use(Current ?? _announced ?? _relayed);

    public void Tick(ProcessIncarnation? session)
    {
        _failedTicks = session is null ? _failedTicks + 1 : 0;
        _attemptTicks = session is null ? _attemptTicks : AttemptTicks;
        bool isUnregistered = session is not null && _liveProcess is not null && session != _liveProcess;
        _unregisteredTicks = isUnregistered ? _unregisteredTicks + 1 : 0;
        if (_unregisteredTicks >= RegistrationTicks)
        {
            // A second process with the same broker id must not hide the registered one for good.
            Use(_registered);
        }
        else if (_failedTicks >= _attemptTicks && Current is { } failed)
        {
            HostAndPort[] candidates =
                [.. new[] { _configured, _announced, _relayed, _registered }.OfType<HostAndPort>().Distinct()];
            int next = (Array.IndexOf(candidates, failed) + 1) % candidates.Length;
            if (next == 0 && candidates.Length > 1)
                _attemptTicks = Math.Min(2 * _attemptTicks, MaxAttemptTicks);
            Use(candidates[next]);
        }
    }

    private void Use(HostAndPort? address)
    {
        if (address != Current)
            (Current, _failedTicks, _unregisteredTicks) = (address, 0, 0);
    }
}
