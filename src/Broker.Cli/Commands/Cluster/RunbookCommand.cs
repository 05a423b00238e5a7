using System.CommandLine;
using System.Text.Json.Nodes;
using Broker.Cli.Output;
using Broker.HttpApi.Runbooks;

namespace Broker.Cli.Commands.Cluster;

/// <summary><c>broker runbook</c>: prints from the manual in the executable, so it works in any outage.</summary>
internal sealed class RunbookCommand : Command
{
    private readonly Argument<string?> _condition = new("condition")
    {
        Description = "A condition that 'broker cluster health' names, such as disk_full; without it, list all",
        Arity = ArgumentArity.ZeroOrOne,
    };

    private readonly Option<OutputFormat> _format = CommonOptions.Format();

    public RunbookCommand()
        : base("runbook", "Print what to do about a health condition; needs no cluster")
    {
        _condition.Validators.Add(result =>
        {
            if (result.Tokens is [{ Value: var name }] && Runbook.Find(name) is null)
                result.AddError($"There is no runbook '{name}'.{Suggest(name)} Run 'broker runbook' to list them.");
        });
        Arguments.Add(_condition);
        Options.Add(_format);
        SetAction(Run);
    }

    private static string Suggest(string name)
    {
        string[] words = name.ToLowerInvariant().Split('_', '-', ' ');
        var closest = Runbook.Conditions.Keys.ToLookup(known => known.Split('_').Intersect(words).Count())
            .MaxBy(group => group.Key)!;
        return closest.Key == 0 ? "" : $" Similar: {string.Join(", ", closest.Take(5))}.";
    }

    private static JsonObject ToJson(RunbookLink link) => new() { ["name"] = link.Name, ["title"] = link.Title };

    private static void PrintList(OutputFormat format)
    {
        IEnumerable<RunbookLink> others = ManualSection.All.Where(each => each.Page == ManualSection.RunbookPage)
            .Skip(1).Except(Runbook.Conditions.Values).Select(each => new RunbookLink(each.Name, each.Title));
        IEnumerable<RunbookLink> all =
            Runbook.Conditions.Select(each => new RunbookLink(each.Key, each.Value.Title)).Concat(others);
        if (format == OutputFormat.Json)
            Json.Print(all.Select(ToJson));
        else
            TextTable.Print(["NAME", "TITLE"], all.Select(each => new[] { each.Name, each.Title }));
    }

    private void Run(ParseResult parsed)
    {
        OutputFormat format = parsed.GetValue(_format);
        if (parsed.GetValue(_condition) is not { } name)
        {
            PrintList(format);
            return;
        }

        Runbook entry = Runbook.Find(name)!;
        if (format == OutputFormat.Json)
        {
            Json.Print(new JsonObject
            {
                ["name"] = name,
                ["title"] = entry.Title,
                ["text"] = entry.Text,
                ["related"] = entry.Related.Select(ToJson).ToJson(),
            });
            return;
        }

        LineWriter.PrintDocument($"{entry.Title}\n\n{entry.Text}");
        if (entry.Related.Count == 0)
            return;

        LineWriter.PrintDocument("\nSee also:");
        foreach (RunbookLink link in entry.Related)
            Console.WriteLine($"  {link.Title}: broker runbook {link.Name}");
    }
}
