using System.Text;

namespace Broker.Schemas;

/// <summary>The text of a schema or of one of its references, within the size limits.</summary>
internal sealed class SchemaSource(string? name, string text)
{
    /// <summary>The name of the reference, or null for the schema itself.</summary>
    public string? Name { get; } = name;

    public string Text { get; } = text.TrimStart('\uFEFF');

    /// <summary>The memory of references that a schema keeps in order to parse itself again.</summary>
    public static long BytesOf(List<SchemaSource> references) =>
        references.Sum(reference => 128 + (2L * (reference.Text.Length + reference.Name!.Length)));

    public static (SchemaSource Main, List<SchemaSource> References) Of(
        string text, IReadOnlyList<NamedSchema> references)
    {
        long total = CheckSize(text, "The schema");
        var sources = new List<SchemaSource>();
        foreach (var reference in references.DistinctBy(reference => reference.Name))
        {
            total += CheckSize(reference.Text, $"The reference '{Excerpt.Of(reference.Name)}'");
            sources.Add(new SchemaSource(reference.Name, reference.Text));
            if (sources.Count > SchemaLimits.MaxReferences || total > SchemaLimits.MaxTotalBytes)
            {
                throw new SchemaException(
                    $"A schema may have {SchemaLimits.MaxReferences:N0} direct and indirect references, and " +
                    $"{SchemaLimits.MaxTotalBytes >> 20} MiB with them. Remove the references that it does not use.");
            }
        }

        var main = new SchemaSource(null, text);
        return string.IsNullOrWhiteSpace(main.Text)
            ? throw new SchemaException("The schema is empty. Provide its text.")
            : (main, sources);
    }

    public static int CheckSize(string text, string subject)
    {
        int bytes = text.Length > SchemaLimits.MaxSchemaBytes ? text.Length : Encoding.UTF8.GetByteCount(text);
        return bytes <= SchemaLimits.MaxSchemaBytes ? bytes : throw TooLarge(subject);
    }

    public static SchemaException TooLarge(string subject) => new(
        $"{subject} exceeds {SchemaLimits.MaxSchemaBytes >> 20} MiB. Split it into schemas that refer to each other.");

    /// <summary>An error at a character of the text. A negative offset means that the position is unknown.</summary>
    public SchemaException Error(int offset, string message)
    {
        string reference = Name is null ? "" : $"reference '{Excerpt.Of(Name)}'";
        if (offset < 0)
        {
            return new SchemaException(Name is null ? message : $"{reference}: {message}");
        }

        var before = Text.AsSpan(0, Math.Min(offset, Text.Length));
        int line = before.Count('\n') + 1;
        int column = before.Length - before.LastIndexOf('\n');
        return new SchemaException(
            $"{reference}{(Name is null ? "" : ", ")}line {line}, column {column}: {message}", line, column);
    }
}

/// <summary>Counts what a schema and its references define, and estimates the memory that this takes.</summary>
internal sealed class Definitions
{
    private int _count;

    /// <summary>Limited too, because references can make a schema keep many copies of one part of its text.</summary>
    public long Bytes
    {
        get;
        set => field = value <= SchemaLimits.MaxModelBytes ? value : throw new SchemaException(
            $"The schema and its references need more than {SchemaLimits.MaxModelBytes >> 20} MiB of memory. " +
            "Use fewer or smaller constants, defaults and patterns.");
    }

    public void Add(long bytes)
    {
        Bytes += bytes;
        if (++_count > SchemaLimits.MaxDefinitions)
        {
            throw new SchemaException(
                $"The schema and its references define more than {SchemaLimits.MaxDefinitions:N0} types, fields and " +
                "values. Remove the definitions that it does not use.");
        }
    }
}
