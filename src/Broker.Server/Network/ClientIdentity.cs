using System.Globalization;
using Broker.Model;
using Broker.Server.Security;

namespace Broker.Server.Network;

/// <summary>Who is at the other end.</summary>
/// <param name="Listener">The name of the listener that it came in by; it is told the addresses of the same
/// one.</param>
public sealed record ClientIdentity(string Listener, string Address)
{
    /// <summary>Another broker, which passes on what a client asked of it.</summary>
    public bool IsBroker { get; private init; }

    public Principal Principal { get; init; } = Principal.Anonymous;

    public static ClientIdentity Of(BrokerId broker) =>
        new("", string.Create(CultureInfo.InvariantCulture, $"broker {broker}")) { IsBroker = true };
}
