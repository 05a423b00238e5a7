using Broker.Metadata;
using Broker.Metadata.Exchanges;
using Broker.Model;
using Broker.Server.Configuration.Live;
using Broker.Workflows.Setup.Files;

namespace Broker.Workflows;

/// <summary>Data that a command would discard, although deleting is not its purpose.</summary>
/// <param name="Name">
/// What accepts it: the name of a topic or queue, the key of a broker setting, or else SECTION/NAME with the section of
/// a setup file.
/// </param>
internal sealed record NamedLoss(string Name, string Description)
{
    public string Refusal => $"it discards data: {Description}. To accept that, add {LossConsent.OptionFor(Name)}";

    /// <summary>The name for a topic or queue, which must differ from the key of every broker setting.</summary>
    public static string NameOfTopic(string name) =>
        name == KeptValues.Config || DynamicSettings.Find(name) is not null ? $"topics/{name}" : name;

    /// <summary>The name for an exchange, a policy, or the destination of a binding.</summary>
    public static string NameOf(string section, string host, string name) =>
        $"{section}/{TopologyNames.PrefixOf(host)}{name}";
}

/// <summary>The losses that the user has accepted with <c>--accept-data-loss NAME</c>.</summary>
internal sealed record LossConsent(params string[] Names)
{
    public static LossConsent None { get; } = new();

    /// <summary>For a plan that is never applied, or a cluster that has no data yet.</summary>
    public static LossConsent All { get; } = new() { AcceptsAll = true };

    private bool AcceptsAll { get; init; }

    /// <summary>The option as it is typed in a shell.</summary>
    public static string OptionFor(string name) => Shell.Command($"--accept-data-loss {name}");

    public LossConsent With(IEnumerable<string> names) => this with { Names = [.. Names.Union(names)] };

    public bool Accepts(string name) => AcceptsAll || Names.Contains(name);

    /// <exception cref="UsageException">Lists each loss that is not accepted.</exception>
    public void Require(IEnumerable<NamedLoss> losses)
    {
        if (losses.Where(each => !Accepts(each.Name)).Select(each => each.Refusal).ToArray() is [_, ..] refusals)
            throw new UsageException([.. refusals, Problems.NothingChanged]);
    }
}
