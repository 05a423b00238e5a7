namespace Broker.Schemas;

/// <summary>Compares one reader subschema's keywords for numbers, strings, arrays and objects with a writer.</summary>
internal sealed class JsonKeywordRules(
    JsonCompatibility compatibility, Findings findings, Subschema reader, JsonValueSet writer, FieldPath path)
{
    private static readonly JsonNumber One = JsonNumber.Parse("1"u8);

    public void Compare()
    {
        if (Has(JsonTypes.Number))
        {
            CompareNumbers();
        }

        if (Has(JsonTypes.String))
        {
            CompareCount(reader.Length, writer.Count(schema => schema.Length), "characters");
            if (reader.Pattern is { } pattern && writer.Schemas.All(each => each.Pattern?.Source != pattern.Source))
            {
                Stricter($"the pattern '{Excerpt.Of(pattern.Source)}'");
            }
        }

        if (Has(JsonTypes.Array))
        {
            CompareArrays();
        }

        if (Has(JsonTypes.Object))
        {
            CompareObjects();
        }
    }

    private bool Has(JsonTypes types) => (writer.Types & types) != 0;

    private void Stricter(string what) =>
        findings.Add(path, $"the reader demands {what}, and the writer does not. Remove or relax it in the reader.");

    private void CompareCount(CountRange read, CountRange written, string unit)
    {
        if (written.Min < read.Min || written.Max > read.Max)
        {
            findings.Add(path, $"the reader allows {read} {unit}, and the writer {written}. Widen the reader's range.");
        }
    }

    private void CompareNumbers()
    {
        if (reader.Minimum is { } min && !writer.Schemas.Any(each => each.Minimum is { } own && min.Covers(own, 1)))
        {
            Stricter($"{(min.IsExclusive ? "an exclusive" : "a")} minimum of {min.Text}");
        }

        if (reader.Maximum is { } max && !writer.Schemas.Any(each => each.Maximum is { } own && max.Covers(own, -1)))
        {
            Stricter($"{(max.IsExclusive ? "an exclusive" : "a")} maximum of {max.Text}");
        }

        if (reader.MultipleOf is { } step && (Has(JsonTypes.Fraction) || !One.IsMultipleOf(step.Value)) &&
            !writer.Schemas.Any(each => each.MultipleOf?.Value.IsMultipleOf(step.Value) == true))
        {
            Stricter($"a multiple of {step.Text}");
        }
    }

    private void CompareArrays()
    {
        // Beyond every prefix all items are alike, so one more position stands for the rest.
        var always = JsonValueSet.Applied(reader, always: true, findings);
        int prefix = always.Concat(writer.Schemas.SelectMany(each => JsonValueSet.Applied(each, false, findings)))
            .Max(schema => schema.PrefixItems.Length);
        var count = writer.Count(schema => schema.ItemCount);
        for (int index = 0; index <= prefix && index < count.Max; index++)
        {
            var written = writer.Item(index);
            if (written.Types == JsonTypes.None)
            {
                count = count with { Max = index };
                break;
            }

            findings.Spend(always.Count);
            var read = always.All(schema => JsonValueSet.OwnSchemaOf(schema, index) is null)
                ? reader.UnevaluatedItems
                : JsonValueSet.OwnSchemaOf(reader, index);
            if (read is not null)
            {
                compatibility.Includes(read, written, index < prefix ? path.Field($"[{index}]") : path.Items());
            }
        }

        CompareCount(reader.ItemCount, count, "items");
        if (reader.UniqueItems && count.Max > 1 && !writer.Schemas.Any(schema => schema.UniqueItems))
        {
            Stricter("unique items");
        }

        if (reader.Contains is { } contains && reader.ContainsCount != CountRange.Any && !writer.Schemas.Any(Implies))
        {
            Stricter($"{reader.ContainsCount} items that match \"contains\"");
        }

        bool Implies(Subschema own) =>
            own.Contains is not null && own.ContainsCount.Intersect(reader.ContainsCount) == own.ContainsCount &&
            compatibility.Proves(reader.Contains!, JsonValueSet.Of(findings, [own.Contains]), path) &&
            (reader.ContainsCount.Max == int.MaxValue ||
                compatibility.Proves(own.Contains, JsonValueSet.Of(findings, [reader.Contains]), path));
    }

    private void CompareObjects()
    {
        var count = writer.Count(schema => schema.PropertyCount);
        int required = writer.Schemas.Select(schema => schema.Required?.Count ?? 0).DefaultIfEmpty().Max();
        CompareCount(reader.PropertyCount, count with { Min = Math.Max(count.Min, required) }, "properties");
        foreach (string name in (reader.Required ?? []).Where(name => !writer.Requires(name) && !IsFilledIn(name)))
        {
            findings.Add(
                path.Field(name),
                "the reader requires this property, and the writer may omit it. Make it optional: in a C# record, "
                + "give the parameter a default such as `= null`.");
        }

        if (reader.PropertyNames is { } names)
        {
            var written = JsonValueSet.Of(findings, writer.Schemas.Select(schema => schema.PropertyNames));
            if (!compatibility.Proves(names, written.Only(JsonTypes.String), path))
            {
                Stricter("property names that match \"propertyNames\"");
            }
        }

        var always = JsonValueSet.Applied(reader, always: true, findings);
        bool open = reader is { PatternProperties: [], AdditionalProperties: null, UnevaluatedProperties: null };
        var declaring = open
            ? [reader]
            : always.Concat(writer.Schemas.SelectMany(each => JsonValueSet.Applied(each, false, findings)));
        HashSet<string> declared = [];
        foreach (string name in declaring.SelectMany(schema => schema.Properties?.Keys ?? Enumerable.Empty<string>()))
        {
            findings.Spend(1 + (name.Length / 64));
            if (declared.Add(name))
            {
                CompareProperty(name, always);
            }
        }

        Array.ForEach(reader.PatternProperties, each => CompareOthers(each.Schema, each.Pattern.Source));
        var rest = always.All(schema => schema.AdditionalProperties is null)
            ? reader.UnevaluatedProperties
            : reader.AdditionalProperties;
        bool isNewLimit = rest?.Admits == JsonTypes.None || writer.Schemas.All(
            each => (each.AdditionalProperties ?? each.UnevaluatedProperties) is null or { Admits: JsonTypes.All });
        if (rest is not null && !(findings.IsLenient && isNewLimit))
        {
            CompareOthers(rest, null);
        }
    }

    private bool IsFilledIn(string name) =>
        findings.IsLenient && reader.Properties?.GetValueOrDefault(name) is { } own &&
        JsonValueSet.Applied(own, always: true, findings).Any(schema => schema.HasDefault);

    /// <summary>Whether the reader adds a property to an open object, or removes one from a closed object.</summary>
    private bool IsAddedOrRemoved(string name, Subschema read, JsonValueSet written) =>
        reader.Properties?.ContainsKey(name) != true ? read.Admits == JsonTypes.None
        : !writer.Schemas.SelectMany(each => JsonValueSet.Applied(each, always: false, findings))
            .Any(each => each.Properties?.ContainsKey(name) == true) && written.Types == JsonTypes.All;

    private void CompareProperty(string name, HashSet<Subschema> always)
    {
        var read = reader.UnevaluatedProperties is { } rest &&
            always.All(schema => JsonValueSet.OwnSchemasOf(schema, name, findings).Count == 0)
            ? [rest]
            : JsonValueSet.OwnSchemasOf(reader, name, findings);
        foreach (var schema in read)
        {
            var written = writer.Property(name);
            int count = findings.Count;
            if ((findings.IsLenient && IsAddedOrRemoved(name, schema, written)) ||
                compatibility.Includes(schema, written, path.Field(name)) ||
                (written.Schemas.Count > 0 && schema.Admits != JsonTypes.None))
            {
                continue;
            }

            findings.Truncate(count);
            findings.Add(path.Field(name), schema.Admits == JsonTypes.None
                ? "the writer allows this property, and the reader forbids it. Keep it in the reader."
                : "the reader constrains this property, but the writer allows undeclared properties with any value. " +
                    "A property can be added safely only if the writer has \"additionalProperties\": false.");
        }
    }

    /// <summary>Undeclared properties that match a pattern of the reader, or with null those that match none.</summary>
    private void CompareOthers(Subschema read, string? pattern)
    {
        var others = path.Field(pattern is null ? "*" : $"/{pattern}/");
        if (!compatibility.Proves(read, JsonValueSet.Of(findings, []), others) && !writer.Schemas.Any(Implies))
        {
            findings.Add(
                others,
                "the writer allows undeclared properties that the reader rejects. " +
                "Relax the reader's additionalProperties or patternProperties.");
        }

        // Which other patterns such a name matches is unknown, so the schema of each must do.
        bool Implies(Subschema own)
        {
            findings.Spend(own.PatternProperties.Length * (1L + (reader.PatternProperties.Length / 16)));
            if (Array.Find(own.PatternProperties, each => each.Pattern.Source == pattern).Schema is { } same)
            {
                return Proves(same);
            }

            var rest = own.AdditionalProperties ?? (JsonValueSet.Applied(own, always: false, findings).All(inner =>
                inner == own ||
                inner is { PatternProperties: [], AdditionalProperties: null, UnevaluatedProperties: null })
                ? own.UnevaluatedProperties
                : null);
            return rest is not null && Proves(rest) && own.PatternProperties.All(each =>
                (pattern is null && reader.PatternProperties.Any(mine => mine.Pattern.Source == each.Pattern.Source)) ||
                Proves(each.Schema));
        }

        bool Proves(Subschema written) => compatibility.Proves(read, JsonValueSet.Of(findings, [written]), others);
    }
}
