using System.CommandLine;
using System.Text;
using System.Text.Json.Nodes;
using Broker.Cli.Output;
using Broker.Client;
using Broker.Protocol.Admin.Exchanges;
using Broker.Protocol.Input;

namespace Broker.Cli.Commands.Exchanges;

/// <summary><c>broker exchange publish</c></summary>
internal sealed class PublishCommand : ResultCommand
{
    private const int Unroutable = 3;

    private readonly Argument<string> _name = new("exchange")
    {
        Description = "The exchange name; amq.default routes to the queue that the key names",
    };

    private readonly Option<string> _host = DeclarationOptions.VirtualHost();
    private readonly Option<string?> _key = new("--key", "--routing-key") { Description = "The routing key" };
    private readonly Option<string[]> _headers = DeclarationOptions.Table("--header", "A header");
    private readonly Option<string?> _body = new("--body") { Description = "The body; default: empty" };
    private readonly Option<string?> _file = new("--file") { Description = "A file with the body, of up to 1 MiB" };
    private readonly Option<string?> _type = new("--content-type") { Description = "Such as application/json" };
    private readonly Option<string?> _id = new("--message-id") { Description = "The message id" };
    private readonly Option<string?> _correlation = new("--correlation-id") { Description = "The correlation id" };
    private readonly Option<string?> _replyTo = new("--reply-to") { Description = "The queue for the reply" };
    private readonly Option<bool> _dryRun = new("--dry-run") { Description = "Only print where it would be routed" };

    public PublishCommand()
        : base("publish", $"Publish one message, and print its destinations; exits with {Unroutable} if it has none")
    {
        Arguments.Add(_name);
        Options.AddAll(_key, _headers, _body, _file, _type, _id, _correlation, _replyTo, _host, _dryRun);
    }

    protected override async Task<Result?> ExecuteAsync(
        BrokerClient client, ParseResult parsed, CancellationToken token)
    {
        (string name, bool isDryRun) = (parsed.GetRequiredValue(_name), parsed.GetValue(_dryRun));
        PublishRequest message = new(
            name == "amq.default" ? "" : name, parsed.GetValue(_key) ?? "", parsed.GetRequiredValue(_host),
            parsed.GetTable(_headers), parsed.GetValue(_type), parsed.GetValue(_id), parsed.GetValue(_correlation),
            parsed.GetValue(_replyTo))
        {
            Payload = (parsed.GetValue(_body), parsed.GetValue(_file)) switch
            {
                (var text, null) => Encoding.UTF8.GetBytes(text ?? ""),
                (null, var path) => SmallFile.ReadBytes(path),
                _ => throw new UsageException("use either --body or --file"),
            },
        };
        MessageRoute route = await client.Exchanges.PublishAsync(message, isDryRun, token);
        ExitCode = route.Count == 0 ? Unroutable : 0;
        JsonObject json = new()
        {
            ["published"] = !isDryRun && route.Count > 0,
            ["count"] = route.Count,
            ["destinations"] = route.Destinations.Select(each =>
                new JsonObject { ["name"] = each.Name, ["type"] = each.Type, ["topic"] = each.Topic }).ToJson(),
        };
        return new(json, () => Print(route, isDryRun));
    }

    private static void Print(MessageRoute route, bool isDryRun)
    {
        if (route.Destinations.Count > 0)
        {
            TextTable.Print(
                ["TO", "DESTINATION", "STORED IN"],
                route.Destinations.Select(string[] (each) => [each.Type, each.Name, each.Topic ?? "memory"]));
        }

        int hidden = route.Count - route.Destinations.Count;
        Console.WriteLine(route.Count == 0
            ? $"the message has no destination, so it {(isDryRun ? "would be" : "was")} dropped; "
                + "`broker vhost describe` shows the queues and bindings"
            : $"{(isDryRun ? "would publish" : "published")} to {route.Count} destination(s)"
                + (hidden > 0 ? $", of which this user may not describe {hidden}" : ""));
    }
}
