using System.Text.RegularExpressions;
using Broker.Model;
using Broker.Workflows.Setup.Kinds;
using Broker.Workflows.Setup.RabbitMq;
using Broker.Yaml;

namespace Broker.Workflows.Setup.Files;

/// <summary>The resources that a YAML or JSON file declares, validated as far as possible without a cluster.</summary>
internal sealed partial class SetupFile
{
    public const int Version = 1;
    public const int MaxBytes = 32 << 20;

    private static readonly string[] Keys =
        [.. ResourceKinds.All.Select(kind => kind.Section), .. FileRules.Fields.Select(field => field.Name)];

    private SetupFile(string path, FileLimits limits) => (Path, Limits) = (path, limits);

    public string Path { get; }

    public FileLimits Limits { get; }

    /// <summary>Only the sections that the file has.</summary>
    public Dictionary<ResourceKind, Section> Sections { get; } = [];

    public int ResourceCount => Sections.Values.Sum(section => section.Resources.Count);

    public FileRules Rules { get; } = new();

    /// <summary>Null unless the file is RabbitMQ's definitions.json.</summary>
    public DefinitionsImport? Import { get; private set; }

    public Dictionary<string, Resource> Declared(ResourceKind kind) =>
        Sections.GetValueOrDefault(kind)?.Resources ?? [];

    public static string NameOf(string path) => path == "-" ? "standard input" : path;

    /// <param name="limits">By default, those of the CLI.</param>
    public static SetupFile Parse(string path, string text, FileLimits? limits = null)
    {
        limits ??= FileLimits.InCli;
        (SetupFile file, Problems problems) = (new(path, limits), new(path));
        try
        {
            text = text.Replace("\r\n", "\n").Replace('\r', '\n').Replace("\n\uFEFF", "\n").Trim('\uFEFF', '\u001A');
            text = CodeFence().Replace(text, "");
            List<Node> documents = ParseDocuments(path, text, limits);
            if (text.AsSpan().TrimStart() is not ['{' or '/', ..] || !documents.Exists(DefinitionsImport.Recognizes))
                documents.ForEach(document => file.Read(document, problems));
            else if (!limits.AllowsImport)
                problems.Add(1, "these are RabbitMQ's definitions; run `broker apply` to see their plan");
            else if (documents is [var definitions])
                (file.Import = new(file, problems)).Read(definitions);
            else
                problems.Add(documents[1].Line, "RabbitMQ's definitions are one JSON object; apply each file alone");
            file.AddAclsOfUsers();
        }
        catch (SyntaxException e)
        {
            problems.Add(e.Line, e.Message);
        }

        if (file.Sections.Count == 0 && problems.Count == 0)
            problems.Add(1, "the file declares nothing; add a section such as 'topics'");
        problems.ThrowIfAny();
        return file;
    }

    private static List<Node> ParseDocuments(string path, string text, FileLimits limits)
    {
        YamlOptions yaml = new(limits.ExpandedSize) { CheckMemory = limits.Heap is { } heap ? heap.Require : null };
        ReadOnlySpan<char> start = text.AsSpan().TrimStart();
        if (start is not ['{' or '/', ..])
            return YamlSyntax.Parse(text, yaml);
        try
        {
            return new JsonSyntax(text, limits.Heap).Parse();
        }
        catch (SyntaxException) when (start[0] == '{' && !path.EndsWith(".json", StringComparison.OrdinalIgnoreCase))
        {
            // An import tolerates unknown keys, so it would accept what YAML makes of broken JSON.
            List<Node> documents = YamlSyntax.Parse(text, yaml);
            if (documents.Exists(DefinitionsImport.Recognizes))
                throw;
            return documents;
        }
    }

    /// <summary>Comes along when a file is copied from Markdown.</summary>
    [GeneratedRegex(@"^```\w*$", RegexOptions.Multiline)]
    private static partial Regex CodeFence();

    private void Read(Node document, Problems problems)
    {
        EntryReader reader = new(problems);
        foreach (Member member in reader.MembersOf(document, "the file"))
        {
            if (Array.Find(ResourceKinds.All, each => each.Section == member.Key) is { } kind)
                ReadSection(kind, member, reader, problems);
            else if (member.Key == "version" && Units.None.Parse(member.Value.Text ?? "") != Version)
                problems.Add(member.Line, $"version must be {Version}; a later one needs a newer `broker`");
            else if (member.Key is not ("version" or "$schema" or ['x', '-', ..]) && !Rules.TryRead(member, problems))
                reader.ReportUnknown(member, "the file", Keys);
        }
    }

    /// <summary>Without a section of its own, the file says nothing about other ACLs, and so prunes none.</summary>
    private void AddAclsOfUsers()
    {
        foreach (Resource user in Declared(ResourceKinds.Users).Values)
        {
            foreach (Resource acl in UserKind.AccessOf(user).Acls.Select(AclKind.Describe))
            {
                Limits.Heap?.Require();
                if (Sections.GetValueOrDefault(ResourceKinds.Acls) is null or { IsBlank: true, Resources.Count: 0 })
                    Sections[ResourceKinds.Acls] = new(user.Line, []) { IsPartial = true };
                Sections[ResourceKinds.Acls].Resources.TryAdd(acl.Name, acl with { Line = user.Line });
            }

            if (ResourceCount > Limits.Resources)
                throw new SyntaxException(user.Line, $"more than {Limits.Resources} resources; run `broker apply`");
        }
    }

    private void ReadSection(ResourceKind kind, Member section, EntryReader reader, Problems problems)
    {
        Sections.TryAdd(kind, new(section.Line, []) { IsBlank = !kind.IsSingle && section.Value.IsNull });
        Dictionary<string, Resource> declared = Sections[kind].Resources;
        if (!kind.IsSingle && section.Value is { IsNull: false, Items: null })
            problems.Add(section.Line, $"{kind.Section} must be a list; start each entry with '- '");
        foreach (Node node in kind.IsSingle ? [section.Value] : section.Value.Items ?? [])
        {
            foreach (Resource each in reader.Read(kind, node) is { } entry ? kind.Declare(entry, problems) : [])
            {
                Limits.Heap?.Require();
                if (declared.TryGetValue(each.Name, out Resource? first))
                    problems.Add(each.Line, $"{kind.Label(each.Name)} is already declared on line {first.Line}");
                else
                    declared.Add(each.Name, each);
            }

            if (ResourceCount > Limits.Resources)
                throw new SyntaxException(node.Line, $"more than {Limits.Resources} resources; run `broker apply`");
        }
    }
}

internal sealed record Section(int Line, Dictionary<string, Resource> Resources)
{
    /// <summary>Whether it was derived, and covers only a part of the cluster, so that it must not prune.</summary>
    public bool IsPartial { get; init; }

    /// <summary>Whether it has no value, as in a truncated file, instead of an empty list.</summary>
    public bool IsBlank { get; init; }
}
