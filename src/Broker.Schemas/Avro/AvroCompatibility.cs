namespace Broker.Schemas;

/// <summary>The specification's schema resolution. It compares each pair of types once, without recursion.</summary>
internal sealed class AvroCompatibility(Findings findings)
{
    private readonly Queue<(AvroType Reader, AvroType Writer, FieldPath Path)> _pending = new();
    private readonly HashSet<(AvroType Reader, AvroType Writer)> _compared = [];

    public void Compare(AvroType reader, AvroType writer)
    {
        Enqueue(reader, writer, reader.IsNamed ? new FieldPath(null, reader.SimpleName.ToString()) : FieldPath.Root);
        while (!findings.IsFull && _pending.TryDequeue(out var next))
        {
            Resolve(next.Reader, next.Writer, next.Path);
        }
    }

    private static bool Promotes(AvroKind writer, AvroKind reader) => (writer, reader) is
        (AvroKind.Int, AvroKind.Long or AvroKind.Float or AvroKind.Double)
        or (AvroKind.Long, AvroKind.Float or AvroKind.Double) or (AvroKind.Float, AvroKind.Double)
        or (AvroKind.String, AvroKind.Bytes) or (AvroKind.Bytes, AvroKind.String);

    private void Enqueue(AvroType reader, AvroType writer, FieldPath path)
    {
        findings.Spend(4);
        _pending.Enqueue((reader, writer, path));
    }

    private bool Matches(AvroType reader, AvroType writer)
    {
        findings.Spend(1 + reader.Aliases.Length);
        return reader.Kind == writer.Kind && (!reader.IsNamed || reader.SimpleName.SequenceEqual(writer.SimpleName) ||
            Array.IndexOf(reader.Aliases, writer.FullName) >= 0);
    }

    private void Resolve(AvroType reader, AvroType writer, FieldPath path)
    {
        if (writer.Kind == AvroKind.Union)
        {
            Array.ForEach(writer.Children, branch => Enqueue(reader, branch, path));
        }
        else if (reader.Kind == AvroKind.Union)
        {
            if (BranchFor(reader, writer) is { } branch)
            {
                Enqueue(branch, writer, path);
            }
            else
            {
                findings.Add(path, $"the reader's union {reader} has no branch for the writer's {writer}. Add one.");
            }
        }
        else if (Matches(reader, writer) || Promotes(writer.Kind, reader.Kind))
        {
            CompareLogicalTypes(reader.Logical, writer.Logical, path);
            CompareContents(reader, writer, path);
        }
        else
        {
            findings.Add(
                path,
                $"the reader's {reader} cannot read the writer's {writer}. " + (reader.Kind == writer.Kind
                    ? "Keep the name, or add the writer's name to the reader's aliases."
                    : "Keep the type, or add a new field with a default."));
        }
    }

    private AvroType? BranchFor(AvroType union, AvroType writer) =>
        union.Positions.TryGetValue(writer.FullName, out int exact) && union.Children[exact].Kind == writer.Kind
            ? union.Children[exact]
            : Array.Find(union.Children, branch => Matches(branch, writer)) ??
                Array.Find(union.Children, branch => Promotes(writer.Kind, branch.Kind));

    /// <summary>The bytes of different logical types still decode, but to the wrong amounts and times.</summary>
    private void CompareLogicalTypes(AvroLogicalType? reader, AvroLogicalType? writer, FieldPath path)
    {
        if (reader is not null && writer is not null &&
            (reader.Name != writer.Name || reader.Scale != writer.Scale || reader.Precision < writer.Precision))
        {
            findings.Add(
                path,
                $"the reader's logical type {reader} would misread the writer's {writer}. " +
                "Keep the logical type, or add a new field with a default.");
        }
    }

    private void CompareContents(AvroType reader, AvroType writer, FieldPath path)
    {
        switch (reader.Kind)
        {
            case AvroKind.Array or AvroKind.Map:
                Enqueue(reader.Children[0], writer.Children[0], path.Items());
                break;
            case AvroKind.Fixed when reader.Size != writer.Size:
                findings.Add(
                    path,
                    $"the reader's {reader} has {reader.Size} bytes and the writer's {writer.Size}. Keep the size.");
                break;
            case AvroKind.Enum when !reader.HasDefaultSymbol && _compared.Add((reader, writer)):
                findings.Spend(writer.Symbols.Length);
                string missing = Excerpt.List(writer.Symbols.Where(symbol => !reader.Positions.ContainsKey(symbol)));
                if (missing.Length > 0)
                {
                    findings.Add(
                        path,
                        $"the reader's {reader} lacks the writer's symbols {missing}. " +
                        "Keep the symbols, or give the reader's enum a default.");
                }

                break;
            case AvroKind.Record when _compared.Add((reader, writer)):
                Array.ForEach(reader.Fields, field => CompareField(field, writer, path.Field(field.Name)));
                break;
        }
    }

    private void CompareField(AvroField field, AvroType writer, FieldPath path)
    {
        findings.Spend(1 + field.Aliases.Length);

        // Readers differ in whether a name or an alias goes first, so every match must be readable.
        bool written = false;
        foreach (string name in field.Aliases.Prepend(field.Name))
        {
            if (writer.Positions.TryGetValue(name, out int position))
            {
                written = true;
                Enqueue(field.Type, writer.Fields[position].Type, path);
            }
        }

        if (!written && field.Default is null)
        {
            findings.Add(path, "the reader's field has no default, and the writer lacks the field. Give it a default.");
        }
    }
}
