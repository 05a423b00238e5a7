using Broker.Metadata;
using Broker.Workflows.Setup.Configs;
using Broker.Yaml;

namespace Broker.Workflows.Setup.Files;

/// <summary>Checks the entries of a setup file against the fields of their kind.</summary>
internal sealed class EntryReader(Problems problems)
{
    public const string Configs = "configs";

    /// <summary>Null if the entry has a mistake.</summary>
    public Resource? Read(ResourceKind kind, Node node)
    {
        int before = problems.Count;
        Resource entry = new("") { Line = node.Line };
        foreach (Member member in MembersOf(node, $"an entry of {kind.Section}"))
        {
            if (Array.Find(kind.Fields, each => each.Name == member.Key) is { } field)
                Set(entry, field, member);
            else if (member.Key == Configs && kind.Configs is { } catalog)
                ReadConfigs(entry, catalog, member.Value);
            else if (kind.Configs?.Find(member.Key) is not null)
                problems.Add(member.Line, $"'{member.Key}' is a config; put it under '{Configs}'");
            else
                ReportUnknown(member, kind.Section, KeysOf(kind));
        }

        if (problems.Count > before)
            return null;
        Field? name = Array.Find(kind.Fields, field => field.Role == FieldRole.Name);
        if (name is null || entry[name.Key] is not null)
            return entry with { Name = name is null ? "" : entry[name.Key]! };
        problems.Add(node.Line, $"this entry of {kind.Section} needs '{name.Name}'");
        return null;
    }

    public IEnumerable<Member> MembersOf(Node node, string what)
    {
        if (node is { IsNull: false, Members: null })
            problems.Add(node.Line, $"{what} must consist of 'key: value' pairs, with a space after each colon");
        Dictionary<string, int> lines = [];
        foreach (Member member in node.Members ?? [])
        {
            if (lines.TryAdd(member.Key, member.Line))
                yield return member;
            else
                problems.Add(member.Line, $"'{member.Key}' is already set on line {lines[member.Key]}; remove one");
        }
    }

    public void ReportUnknown(Member member, string where, string[] keys)
    {
        string suggestion = NearestName.Suggestion(member.Key, keys);

        // Without a space after the colon, the key includes the value, which may be a password.
        problems.Add(member.Line, $"unknown key '{member.Key.Split(':', '=')[0]}' in {where}."
            + (suggestion is "" ? $" Use {string.Join(", ", keys)}." : suggestion));
    }

    private static string[] KeysOf(ResourceKind kind) =>
        [.. kind.Fields.Select(field => field.Name), .. kind.Configs is null ? [] : new[] { Configs }];

    private void ReadConfigs(Resource entry, ConfigCatalog catalog, Node configs)
    {
        foreach (Member config in MembersOf(configs, Configs))
        {
            if (catalog.Find(config.Key) is { } field)
                Set(entry, field, config);
            else
                problems.Add(config.Line, catalog.ExplainUnknown(config.Key));
        }
    }

    private void Set(Resource entry, Field field, Member member)
    {
        string? text = field.Type.ReadNode is { } read ? read(member.Value)
            : field.Type.IsList && member.Value.Items is { } items && items.All(item => item.Text is not null)
                ? string.Join(',', items.Select(item => item.Text))
            : member.Value.Text;
        if (text is null || field.Type.Parse(text) is not { } value)
        {
            string found = member.Value.IsNull ? "has no value"
                : text is null or { Length: > 300 } || field.Role == FieldRole.Secret ? "is invalid"
                : $"is '{text}'";
            problems.Add(member.Line, $"{field.Name} {found}; it must be {field.Type.Expected}");
        }
        else if (entry.Lines.TryAdd(field.Key, member.Line))
        {
            entry.Values[field.Key] = value;
        }
        else
        {
            problems.Add(member.Line, $"'{field.Name}' is already set on line {entry.Lines[field.Key]}; remove one");
        }
    }
}
