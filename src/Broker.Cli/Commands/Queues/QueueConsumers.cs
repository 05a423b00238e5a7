using Broker.Client.Queues;
using Broker.Protocol.Admin;

namespace Broker.Cli.Commands.Queues;

/// <summary>A share group with its consumers of every protocol.</summary>
/// <param name="Others">The AMQP and HTTP consumers, which its coordinator does not know.</param>
internal sealed record QueueConsumers(QueueDescription Queue, IReadOnlyList<QueueReceiver> Others)
{
    public int Count => QueueReceiver.Count(Queue.Members.Count, Others);

    public string State => Queue.State == "Empty" && Count > 0 ? "Stable" : Queue.State;
}
