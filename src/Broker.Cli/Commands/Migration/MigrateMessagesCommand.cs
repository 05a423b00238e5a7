using System.CommandLine;
using System.Text.Json.Nodes;
using Broker.Cli.Output;
using Broker.Client;
using Broker.Workflows.Migration.RabbitMq;

namespace Broker.Cli.Commands.Migration;

/// <summary><c>broker migrate messages</c></summary>
internal sealed class MigrateMessagesCommand : ResultCommand
{
    private readonly Option<string> _from = new("--from")
    {
        Description = $"The source, amqp[s]://user@host:port/vhost; password: {SourceAddress.PasswordVariable}",
        Required = true,
    };

    private readonly Option<string?> _api = new("--from-api")
    {
        Description = "The source's management API, http[s]://host:port, to check all of its queues",
    };

    private readonly Option<string?> _host = new("--vhost") { Description = "The target's; default: the source's" };
    private readonly Option<string[]> _queues = new("--queue")
    {
        Description = "Only this queue; may be repeated. Default: all that the target has",
        Arity = ArgumentArity.OneOrMore,
    };

    private readonly Option<bool> _follow = new("--follow") { Description = "Also move later messages, until Ctrl+C" };
    private readonly Option<bool> _dryRun = new("--dry-run") { Description = "Only count and check the queues" };

    public MigrateMessagesCommand()
        : base("messages", "Move the messages of queues in RabbitMQ or another cluster to those of the same names")
    {
        Options.AddAll(_from, _api, _host, _queues, _follow, _dryRun, LossConsent.AcceptOption());
        Options.Add(LossConsent.NoLossOption());
    }

    protected override async Task<Result?> ExecuteAsync(
        BrokerClient client, ParseResult parsed, CancellationToken token)
    {
        await using RabbitSource source = new(parsed.GetRequiredValue(_from), TimeProvider.System);
        using SourceListing? listing = parsed.GetValue(_api) is { } api ? new(api, source.Address) : null;
        string host = parsed.GetValue(_host) ?? source.Address.VirtualHost;
        TargetQueues queues = new(client, host);
        HashSet<string> targets =
            [.. (await queues.ListAsync(token)).Values.Where(BacklogMove.CanStore).Select(each => each.Name)];
        string[] named = [.. (parsed.GetValue(_queues) ?? []).Distinct()];
        if (targets.Count == 0 || named.Any(name => !targets.Contains(name)))
        {
            string missing = Array.Find(named, name => !targets.Contains(name)) is { } one ? $" '{one}'" : "s";
            throw new UsageException(
                $"vhost '{host}' has no queue{missing} that this user may describe; import the definitions first, "
                + "and check the user's ACLs");
        }

        await source.ConnectAsync(client.ClientConnections, token);
        BacklogMove move = new(source, listing, client, queues, named)
        {
            Follows = parsed.GetValue(_follow),
            Consent = LossConsent.Of(parsed),
            Progress = line => Console.Error.WriteLine(line),
        };
        IReadOnlyList<QueueMove> results = await move.RunAsync(parsed.GetValue(_dryRun), token);
        bool mayOmitQueues = named is [] && listing is null;
        bool isComplete = parsed.GetValue(_dryRun) || results.All(each => each.Remaining == 0);
        ExitCode = isComplete && !mayOmitQueues && results.All(each => each.Problem is null)
            ? 0
            : MigrateCommand.FoundProblems;
        return ResultOf(results) with
        {
            Warnings = !mayOmitQueues ? [] :
            [
                "problem: AMQP does not list the source's queues, so any that this cluster lacks are left behind; "
                + "add --from-api to check all of them, or name the queues with --queue",
            ],
        };
    }

    private static Result ResultOf(IReadOnlyList<QueueMove> results) => new(
        results.Select(each => new JsonObject
        {
            ["queue"] = each.Name,
            ["moved"] = each.Moved,
            ["redelivered"] = each.Redelivered,
            ["remaining"] = each.Remaining,
            ["problem"] = each.Problem,
        }).ToJson(),
        new TextTable(
            ["QUEUE", "MOVED", "REDELIVERED", "REMAINING", "PROBLEM"],
            results.Select(string[] (each) =>
                [each.Name, $"{each.Moved}", $"{each.Redelivered}", $"{each.Remaining}", each.Problem ?? "-"])));
}
