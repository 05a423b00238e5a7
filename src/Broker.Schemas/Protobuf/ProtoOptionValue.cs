namespace Broker.Schemas;

/// <summary>The value of an option: a scalar in one spelling, or a message whose parts are merged.</summary>
/// <param name="definition">Null if the schema and its imports do not define the option.</param>
internal sealed class ProtoOptionValue(ProtoField? definition)
{
    private SortedDictionary<string, List<ProtoOptionValue>>? _members;

    public ProtoField? Field => definition;

    public string? Scalar { get; set; }

    /// <summary>A new item of a repeated field, or the one value of any other.</summary>
    public ProtoOptionValue Member(string name, ProtoField? field)
    {
        (_members ??= new(StringComparer.Ordinal)).TryAdd(name, []);
        var values = _members[name];
        if (values.Count == 0 || field is not { IsRepeated: false })
        {
            values.Add(new ProtoOptionValue(field));
        }

        return values[^1];
    }

    public string? ScalarOf(string name) => _members?.GetValueOrDefault(name)?[0].Scalar;

    /// <summary>Describes what protoc would encode: no implicit defaults, and maps in any order.</summary>
    /// <param name="keeps">Decides by a member's owner, name and definition.</param>
    public string Describe(Func<ProtoField?, string, ProtoField?, bool> keeps)
    {
        List<string> members = [];
        foreach (var (name, values) in _members ?? [])
        {
            var field = values[0].Field;
            var texts = values.Select(value => value.Describe(keeps));
            string text = string.Join(',', field is { IsMap: true } ? texts.Order(StringComparer.Ordinal) : texts);
            bool isImplicit = field is { HasPresence: false, IsRepeated: false } || Field is { IsMap: true };
            bool isEmpty = text is "0" or "0.0" or "\"\"" or "{}";
            if (keeps(Field, name, field) && !(isEmpty && (isImplicit || IsFeatures(field) || IsFeatures(Field))))
            {
                members.Add($"{name}:{text}");
            }
        }

        return Scalar ?? $"{{{string.Join(' ', members)}}}";
    }

    private static bool IsFeatures(ProtoField? field) => field?.Message?.WellKnown == "FeatureSet";
}
