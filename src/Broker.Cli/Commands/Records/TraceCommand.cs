using System.CommandLine;
using Broker.Cli.Commands.Queues;
using Broker.Client;
using Broker.Protocol.Admin.Tracing;

namespace Broker.Cli.Commands.Records;

/// <summary><c>broker trace VALUE</c></summary>
internal sealed class TraceCommand : ClientCommand
{
    private const int Incomplete = 3;

    private readonly Argument<string> _value = new("value")
    {
        Description = "The exact key, message id or correlation id, or the value of --field; Base64 or hex if binary",
    };

    private readonly Option<string?> _field = new("--field")
    {
        Description = "Search key, message-id, correlation-id, routing-key, header:NAME, body (any part of it) or any",
    };

    private readonly Option<string> _from = new("--from")
    {
        Description = $"The start of the range: {PositionText.TimeForms}",
        DefaultValueFactory = _ => "1h",
    };

    private readonly Option<string?> _to = new("--to") { Description = "The end of the range; default: none" };
    private readonly Option<string[]> _topics = new("--topic", "-t")
    {
        Description = "Search only this topic or queue; may be repeated. Default: all that you may read",
    };

    private readonly Option<string?> _host = QueueArgument.VirtualHost();

    private readonly Option<long?> _count = new("--count", "-n")
    {
        Description = "Stop once this many copies are found; default: 1000",
    };

    private readonly Option<long?> _maxRecords = new("--max-records")
    {
        Description = "Stop once this many records are scanned; default: 10000000",
    };

    public TraceCommand()
        : base("trace", "Find a message, and show what each group and queue has done with it")
    {
        Arguments.Add(_value);
        Options.AddAll(_field, _from, _to, _topics, _host, _count, _maxRecords, CommonOptions.Format());
    }

    protected override async Task RunAsync(BrokerClient client, ParseResult parsed, CancellationToken token)
    {
        long maxMatches = parsed.GetAtLeast(_count, 1L) ?? 1000;
        long maxRecords = parsed.GetAtLeast(_maxRecords, 1L) ?? 10_000_000;
        TraceRequest request = new(
            parsed.GetRequiredValue(_value),
            Math.Max(0, PositionText.ParseTime("--from", parsed.GetRequiredValue(_from)).ToUnixTimeMilliseconds()),
            parsed.GetValue(_to) is { } to ? PositionText.ParseTime("--to", to).ToUnixTimeMilliseconds() : null,
            parsed.GetValue(_field),
            parsed.GetValue(_topics));
        if (request.To < request.From)
            throw new UsageException("--to is before --from (default: one hour ago); pass an earlier --from");
        if (parsed.GetValue(_host) is { } host)
            request = request with { Topics = await FindQueuesAsync(client, request.Topics, host, token) };

        List<TracedRecord> matches = [];
        List<TraceGap> gaps = [];
        TracePage total = new(matches, gaps, 0, 0, 0, 0, "");
        try
        {
            await foreach (TracePage page in client.Admin.TraceAsync(request, token))
            {
                matches.AddRange(page.Matches);
                gaps.AddRange(page.Gaps);
                total = page with
                {
                    Matches = matches,
                    Gaps = gaps,
                    Unsearched = [.. total.Unsearched.UnionBy(page.Unsearched, each => (each.Topic, each.Cause))],
                    Records = total.Records + page.Records,
                    Bytes = total.Bytes + page.Bytes,
                };
                if (page.Next is null || matches.Count >= maxMatches || total.Records >= maxRecords)
                    break;
                if (!Console.IsErrorRedirected)
                    Console.Error.WriteLine($"{TraceReport.ProgressOf(total)}; Ctrl-C stops");
            }
        }
        finally
        {
            // Also after Ctrl-C or an error, once the scan has begun.
            total = total with { Matches = [.. matches.OrderBy(each => each.Timestamp)] };
            if (total.Next != "")
                parsed.Print(new(TraceReport.JsonOf(total), () => TraceReport.Print(request, total)));
        }

        ExitCode = TraceReport.IsComplete(total) ? 0 : Incomplete;
    }

    private static async Task<List<string>> FindQueuesAsync(
        BrokerClient client, IReadOnlyList<string>? names, string host, CancellationToken token)
    {
        List<string> ids = [];
        foreach (string name in names is [_, ..] ? names : throw new UsageException("--vhost needs --topic QUEUE"))
            ids.Add((await client.Queues.FindAsync(new(name, host), token)).Id);
        return ids;
    }
}
