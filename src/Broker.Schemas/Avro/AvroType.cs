namespace Broker.Schemas;

internal enum AvroKind
{
    Null,
    Boolean,
    Int,
    Long,
    Float,
    Double,
    Bytes,
    String,
    Record,
    Enum,
    Fixed,
    Array,
    Map,
    Union,

    /// <summary>A name that one reference uses before another one has defined it.</summary>
    Undefined,
}

/// <summary>A node of an Avro schema. Only the parser changes it.</summary>
internal sealed class AvroType(AvroKind kind, string fullName)
{
    private static readonly Dictionary<string, int> NoNames = [];

    public AvroKind Kind { get; set; } = kind;

    /// <summary>The name of a named type, and otherwise that of the kind. It identifies a union's branch.</summary>
    public string FullName { get; private set; } = fullName;

    public ReadOnlySpan<char> SimpleName => FullName.AsSpan(FullName.LastIndexOf('.') + 1);

    public bool IsNamed => Kind is AvroKind.Record or AvroKind.Enum or AvroKind.Fixed;

    /// <summary>Full names.</summary>
    public string[] Aliases { get; set; } = [];

    public AvroField[] Fields { get; set; } = [];

    public string[] Symbols { get; set; } = [];

    public bool HasDefaultSymbol { get; set; }

    /// <summary>The branches of a union, or the one type of an array's items or a map's values.</summary>
    public AvroType[] Children { get; set; } = [];

    /// <summary>The position of each field, symbol or branch.</summary>
    public Dictionary<string, int> Positions { get; set; } = NoNames;

    public int Size { get; set; }

    public AvroLogicalType? Logical { get; set; }

    public AvroIntent? Intent { get; set; }

    /// <summary>The logical type by which JSON input is read.</summary>
    public AvroLogicalType? Meaning => Intent?.Logical ?? Logical;

    /// <summary>Whether a union has one branch at most besides null, so that its JSON needs no branch name.</summary>
    public bool IsOptional =>
        Children.Length < 2 ||
        (Children.Length == 2 && (Children[0].Kind == AvroKind.Null || Children[1].Kind == AvroKind.Null));

    public void CopyFrom(AvroType other)
    {
        (Kind, FullName, Aliases, Fields) = (other.Kind, other.FullName, other.Aliases, other.Fields);
        (Symbols, HasDefaultSymbol, Positions) = (other.Symbols, other.HasDefaultSymbol, other.Positions);
        (Size, Logical, Intent) = (other.Size, other.Logical, other.Intent);
    }

    public override string ToString() => Kind == AvroKind.Union
        ? $"[{Excerpt.List(Children.Select(branch => branch.FullName))}]"
        : IsNamed ? $"{Kind.ToString().ToLowerInvariant()} {Excerpt.Of(FullName)}" : FullName;
}

internal sealed record AvroField(string Name, AvroType Type, string[] Aliases, System.Text.Json.JsonElement? Default)
{
    /// <summary>The parser clears a default that does not fit the type.</summary>
    public System.Text.Json.JsonElement? Default { get; set; } = Default;
}

/// <summary>A logical type that a schema means, but Avro ignores. It affects only the conversion of JSON.</summary>
/// <param name="Problem">The cause and the remedy, without a final period. Null if values can be converted.</param>
internal sealed record AvroIntent(AvroLogicalType Logical, string? Problem);

/// <summary>A logical type of the specification. Precision and scale are zero except for decimals.</summary>
internal sealed record AvroLogicalType(string Name, int Precision = 0, int Scale = 0)
{
    public bool IsDecimal => Precision > 0;

    public bool IsAmount => Name is "decimal" or "big-decimal";

    public override string ToString() => IsDecimal ? $"decimal({Precision}, {Scale})" : Name;
}
