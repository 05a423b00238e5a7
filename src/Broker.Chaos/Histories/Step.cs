namespace Broker.Chaos.Histories;

/// <summary>One send or one poll: what Jepsen calls a micro-operation.</summary>
internal abstract record Step;
