using System.CommandLine;
using System.Text.Json.Nodes;
using Broker.Cli.Output;
using Broker.Client;
using Broker.Client.Administration;
using Broker.Model;

namespace Broker.Cli.Commands.Transactions;

/// <summary><c>broker transaction describe ID</c>, or <c>--partition</c> for a partition's producers.</summary>
internal sealed class DescribeTransactionCommand : ClientCommand
{
    private readonly TransactionTarget _target;
    private readonly Option<OutputFormat> _format = CommonOptions.Format();

    public DescribeTransactionCommand()
        : base("describe", "Show the current or last transaction of an id, or the producers of a partition")
    {
        _target = new TransactionTarget(this, "Show this partition's producers and their open transactions");
        Options.Add(_format);
    }

    protected override async Task RunAsync(BrokerClient client, ParseResult parsed, CancellationToken token)
    {
        (string? id, TopicPartition partition) = _target.Read(parsed);
        bool isJson = parsed.GetValue(_format) == OutputFormat.Json;
        if (id is not null)
        {
            TransactionDescription transaction = await client.Transactions.DescribeAsync(id, token);
            if (isJson)
                Json.Print(TransactionOutput.ForMachines(transaction));
            else
                TransactionOutput.Print(transaction);
            return;
        }

        IReadOnlyList<ProducerDescription> producers =
            await client.Transactions.DescribeProducersAsync(partition, token);
        if (isJson)
            Json.Print(new JsonObject { ["producers"] = producers.Select(TransactionOutput.ForMachines).ToJson() });
        else
            TransactionOutput.Print(producers);
    }
}
