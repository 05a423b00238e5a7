using System.CommandLine;
using System.Globalization;
using Broker.Cli.Input;
using Broker.Client.SchemaRegistry;
using Broker.Schemas;

namespace Broker.Cli.Commands.Subjects;

/// <summary>The arguments and options that <c>register</c> and <c>check</c> share.</summary>
/// <param name="isCheck">A check passes for a new subject, so such a subject must end its file's path.</param>
internal sealed class SchemaFileOptions(bool isCheck = false)
{
    private readonly Argument<string[]> _files = new("files")
    {
        Description = "SUBJECT FILE; or any number of SUBJECT=FILE, or of files that are named after their subjects",
        Arity = ArgumentArity.OneOrMore,
    };

    private readonly Option<string?> _subject = new("--subject") { Description = "The subject of all files" };
    private readonly Option<SchemaType?> _type = new("--type") { Description = "Default: inferred from each file" };
    private readonly Option<string[]> _references = new("--reference")
    {
        Description = "NAME=SUBJECT[@VERSION]: where an Avro type, an import or a $ref is registered; may be repeated",
    };

    public Option<bool> Normalize { get; } = new("--normalize")
    {
        Description = "Treat schemas that differ only in an order without meaning as the same",
    };

    public void AddTo(Command command)
    {
        command.Arguments.Add(_files);
        command.Options.AddAll(_subject, _type, _references, Normalize);
    }

    public SchemaFile[] Read(ParseResult parsed)
    {
        string[] texts = parsed.GetRequiredValue(_files);
        string? subject = parsed.GetValue(_subject);
        if (subject is null && texts is [var first, var second] && !first.Contains('=')
            && IsSubject(first, second, isCheck))
        {
            (subject, texts) = (first, [second]);
        }

        ReferenceSpec[] references = [.. (parsed.GetValue(_references) ?? []).Select(ParseReference)];
        if (references.CountBy(each => each.Name).FirstOrDefault(each => each.Value > 1).Key is { } repeated)
            throw new UsageException($"--reference {repeated} is repeated");
        return
        [
            .. texts.Select(text => ParseFile(text, subject) with
            {
                Type = parsed.GetValue(_type),
                References = references,
                SharesReferences = texts.Length > 1,
            }),
        ];
    }

    /// <summary>
    /// Whether two arguments are SUBJECT FILE. A subject may be an import path, but a mistyped file name must not
    /// become one, so a subject with a schema's extension must be a URL or have the name of its file. What cannot be
    /// an import path must be the end of the file's path.
    /// </summary>
    internal static bool IsSubject(string first, string second, bool isCheck = false)
    {
        if (IsFile(first))
            return IsFile(second) && Path.GetFullPath(first) == Path.GetFullPath(second);
        if (!SchemaFormats.TryFromFileName(first, out SchemaFormat format) || second == RecordInput.StandardInput
            || first.Contains("://", StringComparison.Ordinal))
        {
            return true;
        }

        bool mayBeImport = format == SchemaFormat.Json
            || (format == SchemaFormat.Protobuf && !first.StartsWith('.') && !Path.IsPathRooted(first));
        return $"/{second.Replace('\\', '/')}".EndsWith($"/{first}", StringComparison.Ordinal)
            || (mayBeImport && !isCheck && Path.GetFileName(first) == Path.GetFileName(second));
    }

    private static bool IsFile(string path) => path == RecordInput.StandardInput || File.Exists(path);

    private static SchemaFile ParseFile(string text, string? subject)
    {
        if (!IsFile(text) && text.Split('=', 2) is [var name, var path])
            (subject, text) = (name, path);
        if (!IsFile(text))
            throw new UsageException($"{text}: no such file; if it is a subject, write SUBJECT=FILE");
        subject ??= text == RecordInput.StandardInput ? "" : Path.GetFileNameWithoutExtension(text);
        return subject.Length > 0 ? new(text, subject) : throw new UsageException($"{text}: name its subject");
    }

    private static ReferenceSpec ParseReference(string text)
    {
        int equals = text.LastIndexOf('='), at = text.LastIndexOf('@');
        string number = at > equals ? text[(at + 1)..] : "latest";
        string subject = text[(equals + 1)..(at > equals ? at : text.Length)];
        bool isNumber = int.TryParse(number, CultureInfo.InvariantCulture, out int version) && version > 0;
        return equals > 0 && subject.Length > 0 && (isNumber || number == "latest")
            ? new(text[..equals], subject, isNumber ? version : null)
            : throw new UsageException($"--reference {text}: expected NAME=SUBJECT or NAME=SUBJECT@VERSION");
    }
}
