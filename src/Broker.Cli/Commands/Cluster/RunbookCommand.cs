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

    public RunbookCommand()
        : base("runbook", "Print what to do about a health condition; needs no cluster")
    {
        _condition.Validators.Add(result =>
        {
            if (result.Tokens is [{ Value: var name }] && Runbook.Find(name) is null)
                result.AddError($"There is no runbook '{name}'.{Suggest(name)} Run 'broker runbook' to list them.");
        });
        Arguments.Add(_condition);
        Options.Add(CommonOptions.Format());
        SetAction(parsed => parsed.Print(Run(parsed)));
    }

    private static string Suggest(string name)
    {
        string[] words = name.ToLowerInvariant().Split('_', '-', ' ');
        var closest = Runbook.Conditions.Keys.ToLookup(known => known.Split('_').Intersect(words).Count())
            .MaxBy(group => group.Key)!;
        return closest.Key == 0 ? "" : $" Similar: {string.Join(", ", closest.Take(5))}.";
    }

    private static JsonObject ToJson(RunbookLink link) => new() { ["name"] = link.Name, ["title"] = link.Title };

    private static Result List()
    {
        IEnumerable<RunbookLink> others = ManualSection.All.Where(each => each.Page == ManualSection.RunbookPage)
            .Skip(1).Except(Runbook.Conditions.Values).Select(each => new RunbookLink(each.Name, each.Title));
        IEnumerable<RunbookLink> all =
            Runbook.Conditions.Select(each => new RunbookLink(each.Key, each.Value.Title)).Concat(others);
        return new(
            all.Select(ToJson).ToJson(),
            new TextTable(["NAME", "TITLE"], all.Select(each => new[] { each.Name, each.Title })));
    }

    private Result Run(ParseResult parsed)
    {
        if (parsed.GetValue(_condition) is not { } name)
            return List();

        Runbook entry = Runbook.Find(name)!;
        JsonObject json = new()
        {
            ["name"] = name,
            ["title"] = entry.Title,
            ["text"] = entry.Text,
            ["related"] = entry.Related.Select(ToJson).ToJson(),
        };
        return new(json,
        [
            new Block(() => LineWriter.PrintDocument($"{entry.Title}\n\n{entry.Text}")),
            entry.Related.Count == 0 ? null : new Block(() => LineWriter.PrintDocument("\nSee also:")),
            .. entry.Related.Select(link => $"  {link.Title}: broker runbook {link.Name}"),
        ]);
    }
}
