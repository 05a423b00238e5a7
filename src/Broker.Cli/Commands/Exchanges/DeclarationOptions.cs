using System.CommandLine;
using System.Text.Json;
using Broker.Protocol.Admin.Exchanges;
using Broker.Workflows.Setup.Files;

namespace Broker.Cli.Commands.Exchanges;

/// <summary>Options that the commands for exchanges, bindings and declared queues share.</summary>
internal static class DeclarationOptions
{
    public static Argument<string> Exchange() => new("exchange") { Description = "The exchange name" };

    public static Option<string> VirtualHost() => new("--vhost")
    {
        Description = "The virtual host",
        DefaultValueFactory = _ => VirtualHostDefinition.DefaultName,
    };

    public static Option<bool> Durable() => new("--durable")
    {
        Description = "The flag that clients declare it with; 'false' clears it",
        DefaultValueFactory = _ => true,
    };

    public static Option<string[]> Table(string name, string description) => new(name)
    {
        Description = $"{description}; a value that is valid JSON keeps its type (repeatable)",
        HelpName = "name=value",
    };

    public static Dictionary<string, JsonElement> GetTable(this ParseResult parsed, Option<string[]> option) =>
        CommonOptions.Pairs(parsed.GetValue(option) ?? [], option.Name)
            .ToDictionary(each => each.Key, each => ValueOf(each.Value!));

    private static JsonElement ValueOf(string text)
    {
        try
        {
            return JsonElement.Parse(text);
        }
        catch (JsonException)
        {
            return ArgumentTable.ValueOf(text);
        }
    }
}
