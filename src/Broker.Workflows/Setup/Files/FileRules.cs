using Broker.Yaml;


namespace Broker.Workflows.Setup.Files;

/// <summary>The top-level keys that limit what applying a setup file may do. Documents add to each other.</summary>
internal sealed class FileRules
{
    public const string PrefixesKey = "prefixes";
    public const string AcceptKey = "acceptDataLoss";

    /// <summary>The prefix of an export that could not see everything. Earlier releases find no such name.</summary>
    public const string PartialExport = "(partial export)";

    private const string NoDataLossKey = "noDataLoss";

    private static readonly FieldType Prefix = new(
        "the start of a name, without '*'", text => text == "" || text.Contains('*') ? null : text);

    public static Field[] Fields { get; } =
    [
        new(PrefixesKey, FieldType.ListOf(Prefix), "Pruning deletes only resources whose names start with these."),
        new(NoDataLossKey, FieldType.Flag, "Whether apply without --yes also fails if a loss is not accepted."),
        new(AcceptKey, FieldType.ListOf(FieldType.Text(4096)), "Losses to accept, as with --accept-data-loss."),
    ];

    public string[] Prefixes { get; private set; } = [];

    public bool FailsPreview { get; private set; }

    public string[] AcceptedLosses { get; private set; } = [];

    /// <summary>Whether it prunes nothing, whichever prefixes its other documents have.</summary>
    public bool IsPartialExport => Prefixes.Contains(PartialExport);

    public SetupScope Pruned => new(IsPartialExport ? [PartialExport] : Prefixes, []);

    public void MarkPartial() => Prefixes = [PartialExport];

    /// <summary>Returns false if the key is none of <see cref="Fields"/>.</summary>
    public bool TryRead(Member member, Problems problems)
    {
        if (Array.Find(Fields, each => each.Name == member.Key) is not { } field)
            return false;

        // A key without a value may be the end of a truncated file, and must not widen a prune.
        string?[] items = [.. (member.Value.Items ?? [member.Value]).Select(each => each.Text)];
        bool isValid = member.Key switch
        {
            PrefixesKey => items is not [] && Array.TrueForAll(items, each => Prefix.Parse(each ?? "") is not null),
            AcceptKey => Array.TrueForAll(items, each => each is [_, ..]),
            _ => FieldType.Flag.Parse(member.Value.Text ?? "") is not null,
        };
        if (!isValid)
            problems.Add(member.Line, $"{member.Key} must be {field.Type.Expected}");
        else if (member.Key == PrefixesKey)
            Prefixes = [.. Prefixes, .. items!];
        else if (member.Key == AcceptKey)
            AcceptedLosses = [.. AcceptedLosses, .. items!];
        else
            FailsPreview |= FieldType.Flag.Parse(items[0]!) == "true";
        return true;
    }
}
