using System.Text.Json;

namespace Broker.Protocol.Admin.Exchanges;

/// <summary>Sends the matching messages of an exchange to a destination. All parameters identify it.</summary>
/// <param name="Source">The exchange.</param>
/// <param name="Destination">A queue or exchange of the virtual host, or the full name of a topic.</param>
/// <param name="DestinationType">One of this class's constants.</param>
/// <param name="Arguments">For a headers exchange: <c>x-match</c>, and the headers to match.</param>
public sealed record BindingDefinition(
    string Source,
    string Destination,
    string DestinationType = BindingDefinition.Queue,
    string RoutingKey = "",
    string VirtualHost = VirtualHostDefinition.DefaultName,
    IReadOnlyDictionary<string, JsonElement>? Arguments = null)
{
    public const string Queue = "queue";
    public const string Exchange = "exchange";
    public const string Topic = "topic";
}
