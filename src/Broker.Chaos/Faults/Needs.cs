namespace Broker.Chaos.Faults;

/// <summary>What a fault needs from the machine, beyond starting and signalling processes.</summary>
[Flags]
internal enum Needs
{
    None = 0,
    Namespaces = 1,
    TapDevice = 2,
    Root = 4,
    Compiler = 8,
    FakeTime = 16,

    /// <summary>Clients must connect through the client proxy.</summary>
    Proxy = 32,

    /// <summary>The run must be tiered.</summary>
    Store = 64,

    /// <summary>The run must have a standby site.</summary>
    Sites = 128,
}
