using FieldType = Google.Protobuf.Reflection.FieldDescriptorProto.Types.Type;

namespace Broker.Schemas;

/// <summary>
/// The rules of the Protobuf guide for updating a message. Messages are matched by full name, because a deserializer
/// picks its type by the name of the writer's message, and fields by number. Whatever Confluent's registry refuses is
/// refused too, so that a subject is guarded as before a move.
/// </summary>
internal sealed class ProtoCompatibility(Findings findings)
{
    private readonly Queue<(ProtoMessage Reader, ProtoMessage Writer, FieldPath Path)> _pending = new();
    private readonly HashSet<(ProtoMessage, ProtoMessage)> _compared = [];

    public void Compare(IEnumerable<ProtoMessage> readers, IEnumerable<ProtoMessage> writers)
    {
        var byName = readers.ToDictionary(message => message.FullName);
        foreach (var writer in writers.TakeWhile(_ => !findings.IsFull))
        {
            var path = new FieldPath(null, writer.FullName);
            if (byName.TryGetValue(writer.FullName, out var reader))
            {
                Enqueue(reader, writer, path);
            }
            else
            {
                findings.Add(path, "the reader lacks the writer's message. Keep it, with its name and package.");
            }
        }

        while (!findings.IsFull && _pending.TryDequeue(out var next))
        {
            CompareMessages(next.Reader, next.Writer, next.Path);
        }
    }

    /// <summary>Types of one family have the same encoding.</summary>
    private static FieldType FamilyOf(FieldType type) => type switch
    {
        FieldType.Uint32 or FieldType.Int64 or FieldType.Uint64 or FieldType.Bool or FieldType.Enum => FieldType.Int32,
        FieldType.Sint64 => FieldType.Sint32,
        FieldType.Sfixed32 => FieldType.Fixed32,
        FieldType.Sfixed64 => FieldType.Fixed64,
        _ => type,
    };

    private static string? ProblemOf(ProtoField reader, ProtoField writer)
    {
        bool sameEncoding = FamilyOf(reader.Type) == FamilyOf(writer.Type) ||
            (reader.Type == FieldType.Bytes && writer.Type == FieldType.String);
        if (!sameEncoding || (reader.Message?.FullName != writer.Message?.FullName && !(reader.IsMap && writer.IsMap)))
        {
            return $"the reader's {reader.TypeName} cannot read the writer's {writer.TypeName} in field " +
                $"{reader.Number}. Keep the type, or use a new field number.";
        }

        return writer is { IsRepeated: true, IsNumeric: true } && !reader.IsRepeated
            ? "the writer's field is a repeated number, and the reader's is not. Keep it repeated."
            : writer.IsNumeric && writer.HasLabel && reader.HasLabel &&
                (writer.IsRepeated != reader.IsRepeated || (writer.IsRequired && !reader.IsRequired))
            ? "the reader's number has another label than the writer's. Keep the label, or use a new field number."
            : null;
    }

    private void Enqueue(ProtoMessage reader, ProtoMessage writer, FieldPath path)
    {
        if (_compared.Add((reader, writer)))
        {
            _pending.Enqueue((reader, writer, path));
        }
    }

    private void CompareMessages(ProtoMessage reader, ProtoMessage writer, FieldPath path)
    {
        findings.Spend(1 + reader.Fields.Length + writer.Fields.Length);
        foreach (var field in reader.Fields)
        {
            var written = writer.Find(field.Number);
            if (field.IsRequired && written is not { IsRequired: true })
            {
                findings.Add(
                    path.Field(field.Name),
                    "the reader requires this field, and the writer may omit it. Make it optional.");
            }

            if (written is not null)
            {
                CompareFields(field, written, path.Field(field.Name));
            }
        }

        foreach (var field in writer.Required.Where(each => reader.Find(each.Number) is null))
        {
            findings.Add(path.Field(field.Name), "the reader lacks this required field of the writer. Keep it.");
        }

        CompareOneofs(reader, writer, path);
    }

    private void CompareFields(ProtoField reader, ProtoField writer, FieldPath path)
    {
        if (ProblemOf(reader, writer) is { } problem)
        {
            findings.Add(path, problem);
        }
        else if (reader.Message is not null)
        {
            Enqueue(reader.Message, writer.Message!, path);
        }
        else if (reader is { IsRequired: true, Enum: { IsClosed: true } values })
        {
            // A closed enum drops the values that it lacks, and the field is then missing.
            findings.Spend(writer.Enum?.Names.Count ?? 0);
            if (writer.Enum is not { IsClosed: true } || !writer.Enum.Names.Keys.All(values.Names.ContainsKey))
            {
                findings.Add(path, "the enum of the reader's required field lacks values of the writer. Keep them.");
            }
        }
    }

    private void CompareOneofs(ProtoMessage reader, ProtoMessage writer, FieldPath path)
    {
        var oneofs = reader.Fields.Where(field => field.Oneof is not null).ToLookup(field => field.Oneof);
        foreach (var oneof in oneofs)
        {
            var independent = oneof.Select(field => writer.Find(field.Number)).OfType<ProtoField>()
                .DistinctBy(field => field.Oneof ?? field.Name).Select(field => field.Name).ToList();
            if (independent.Count > 1)
            {
                findings.Add(
                    path.Field(oneof.Key!),
                    $"the writer can set {Excerpt.List(independent)} together, and the reader's oneof keeps only " +
                    "one. Put only new fields into a oneof.");
            }
        }

        // A oneof can only be removed as a whole, whatever its remaining fields are now part of.
        var removed = writer.Fields.Where(each => each.Oneof is not null).GroupBy(each => each.Oneof)
            .Where(oneof => oneofs.Contains(oneof.Key) || oneof.Any(each => reader.Find(each.Number) is not null))
            .SelectMany(oneof => oneof).Where(each => reader.Find(each.Number) is null);
        foreach (var field in removed)
        {
            findings.Add(
                path.Field(field.Name),
                oneofs.Contains(field.Oneof)
                    ? $"the reader's oneof {Excerpt.Of(field.Oneof)} lacks this field, and would appear unset. Keep it."
                    : $"the reader has only part of the writer's oneof {Excerpt.Of(field.Oneof)}. Keep this field.");
        }
    }
}
