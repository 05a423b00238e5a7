namespace Broker.Protocol.Admin.Exchanges;

/// <summary>The traffic of an exchange per second, on all brokers, in the last complete five seconds.</summary>
/// <param name="Published">Messages that were published or dead-lettered to it, not those of other exchanges.</param>
/// <param name="Routed">The copies that those messages became.</param>
/// <param name="Unroutable">Messages that reached no queue or topic.</param>
public sealed record ExchangeRates(double Published, double Routed, double Unroutable);
