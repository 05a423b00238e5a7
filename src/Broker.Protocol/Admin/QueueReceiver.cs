namespace Broker.Protocol.Admin;

/// <summary>A client that receives from a share group without being its member.</summary>
/// <param name="Protocol"><c>amqp</c> or <c>http</c>.</param>
/// <param name="Broker">The id of the broker to which it is connected.</param>
/// <param name="Receivers">Its links, or its requests in progress; 0 between an HTTP worker's requests.</param>
internal sealed record QueueReceiver(string Protocol, string ClientId, string Host, int Broker, int Receivers)
{
    /// <summary>Counts the consumers of all protocols. An HTTP worker has no receiver between its requests.</summary>
    internal static int Count(int members, IEnumerable<QueueReceiver> others) =>
        members + others.Sum(each => Math.Max(1, each.Receivers));
}
