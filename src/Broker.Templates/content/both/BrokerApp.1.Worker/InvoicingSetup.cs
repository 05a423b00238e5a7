using Broker.Client;
using Broker.Client.Hosting;

namespace BrokerApp._1.Worker;

public static class InvoicingSetup
{
    /// <summary>Instances in one group share the records, so another application needs another name.</summary>
    public const string Group = "BrokerApp.1";

    public static BrokerBuilder AddInvoicing(this BrokerBuilder broker) => broker
        // Created at startup. Where an operator creates them, set Declarations:VerifyOnly in the broker's section.
        .DeclareTopic(TopicNames.Orders, new() { Partitions = 6 })
        .DeclareTopic(TopicNames.Invoices, new() { Partitions = 6 })
        .DeclareTopic(TopicNames.DeadLetters, new() { Partitions = 1 })
        .AddSerde(Serdes.StrictJson(MessageJson.Default.OrderPlaced))
        .AddSerde(Serdes.StrictJson(MessageJson.Default.InvoiceIssued))
        .AddProducer<string, InvoiceIssued>()
        .AddHandler<string, OrderPlaced, OrderHandler>(TopicNames.Orders, Group, configured => configured with
        {
            // An invalid order is set aside at once. While all orders fail in another way, the handler pauses.
            ShouldRetry = error => error is not InvalidDataException,
            DeadLetterTopic = configured.DeadLetterTopic ?? TopicNames.DeadLetters,
        });
}
