using System.CommandLine;
using System.Text.Json.Nodes;
using Broker.Cli.Output;
using Broker.Client;
using Broker.Client.Administration;
using Broker.Model;
using Broker.Protocol;

namespace Broker.Cli.Commands.Transactions;

/// <summary><c>broker transaction list</c></summary>
internal sealed class ListTransactionsCommand : ClientCommand
{
    /// <summary>The default of <c>transaction.max.timeout.ms</c>, which no live transaction outlasts.</summary>
    private static readonly TimeSpan MaxTimeout = TimeSpan.FromMinutes(15);

    private readonly Option<bool> _open = new("--open") { Description = "Only ids whose transaction has not ended" };

    private readonly Option<bool> _hanging = new("--hanging")
    {
        Description = "Search the partitions for open transactions that no coordinator will end",
    };

    private readonly Option<string?> _olderThan = new("--older-than")
    {
        Description = "Only open transactions that began this long ago, such as 30s or 5m. With --hanging: whose "
            + "producer has been idle that long; default 15m",
    };

    private readonly Option<string?> _topic = new("--topic") { Description = "With --hanging: search only this topic" };
    private readonly Option<OutputFormat> _format = CommonOptions.Format();

    public ListTransactionsCommand()
        : base("list", "List transactional ids with their states, or hanging transactions")
    {
        Options.Add(_open);
        Options.Add(_hanging);
        Options.Add(_olderThan);
        Options.Add(_topic);
        Options.Add(_format);
    }

    protected override Task RunAsync(BrokerClient client, ParseResult parsed, CancellationToken token)
    {
        TimeSpan? age = parsed.GetDuration(_olderThan, allowsZero: true);
        bool isJson = parsed.GetValue(_format) == OutputFormat.Json;
        if (parsed.GetValue(_hanging))
            return ListHangingAsync(client, parsed.GetValue(_topic), age ?? MaxTimeout, isJson, token);
        return parsed.GetValue(_topic) is null
            ? ListIdsAsync(client, parsed.GetValue(_open) ? age ?? TimeSpan.Zero : age, isJson, token)
            : throw new UsageException("--topic needs --hanging");
    }

    /// <param name="minAge">Null to include the ids that have no open transaction.</param>
    private static async Task ListIdsAsync(BrokerClient client, TimeSpan? minAge, bool isJson, CancellationToken token)
    {
        List<TransactionListing> listed = [];
        foreach (TransactionListing each in await client.Transactions.ListAsync(token))
        {
            if (minAge is not { } age || (IsOpen(each.State) && await HasLastedAsync(client, each.Id, age, token)))
                listed.Add(each);
        }

        if (isJson)
        {
            Json.Print(new JsonObject { ["transactions"] = listed.Select(ForMachines).ToJson() });
            return;
        }

        TextTable.Print(
            ["TRANSACTIONAL ID", "STATE", "PRODUCER ID"],
            listed.Select(each => (string[])[each.Id, each.State, each.ProducerId.ToString()]));
    }

    private static async Task ListHangingAsync(
        BrokerClient client, string? topic, TimeSpan minIdle, bool isJson, CancellationToken token)
    {
        IReadOnlyList<TopicDescription> topics = topic is null
            ? await client.Admin.ListTopicsAsync(token)
            : [await client.Admin.DescribeTopicAsync(topic, token)];
        IReadOnlyList<ProducerDescription> hanging = await client.Transactions.FindHangingAsync(
            topics.SelectMany(each => each.Partitions.Select((_, index) => new TopicPartition(each.Name, index))),
            minIdle,
            token);
        if (isJson)
            Json.Print(new JsonObject { ["hanging"] = hanging.Select(TransactionOutput.ForMachines).ToJson() });
        else if (hanging.Count > 0)
            TransactionOutput.Print(hanging);
        else
            Console.WriteLine($"no hanging transaction has been idle for {(long)minIdle.TotalSeconds} s or more");
    }

    private static bool IsOpen(string state) => state is not ("Empty" or "CompleteCommit" or "CompleteAbort" or "Dead");

    private static async Task<bool> HasLastedAsync(
        BrokerClient client, string id, TimeSpan age, CancellationToken token)
    {
        try
        {
            return age == TimeSpan.Zero || (await client.Transactions.DescribeAsync(id, token) is var transaction
                && IsOpen(transaction.State) && TimeProvider.System.GetUtcNow() - transaction.StartTime >= age);
        }
        catch (RequestException e) when (e.Code == ErrorCode.TransactionalIdNotFound)
        {
            return false;
        }
    }

    private static JsonObject ForMachines(TransactionListing transaction) => new()
    {
        ["id"] = transaction.Id,
        ["state"] = transaction.State,
        ["producerId"] = transaction.ProducerId.Value,
    };
}
