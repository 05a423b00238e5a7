using System.Text.Json.Serialization;

namespace Broker.Protocol.Admin.Copying;

/// <summary>The admin operations of <c>broker migrate copy</c>.</summary>
internal static class CopyOperations
{
    /// <summary>Lists the copies, also those that are cut over, of the topics that the caller may describe.</summary>
    public static AdminOperation<ListCopiesRequest, CopyList> List { get; } =
        new("ListTopicCopies", CopyJson.Default.ListCopiesRequest, CopyJson.Default.CopyList) { IsIdempotent = true };

    /// <summary>Changes each topic independently, and returns the refusals.</summary>
    public static AdminOperation<ChangeCopiesRequest, CopyRefusals> Change { get; } =
        new("ChangeTopicCopies", CopyJson.Default.ChangeCopiesRequest, CopyJson.Default.CopyRefusals)
        {
            IsIdempotent = true,
        };
}

internal enum CopyAction
{
    /// <summary>Makes an empty topic a copy, or takes over a copy of the same source topic from its owner.</summary>
    Claim,
    RequireKeyCheck,
    PassKeyCheck,

    /// <summary>Opens the topic to writers.</summary>
    CutOver,

    /// <summary>Makes it an ordinary topic with the records that it has.</summary>
    Release,

    /// <summary>Prevents a cutover and further copying, so that the topic can be deleted.</summary>
    Abandon,

    /// <summary>Undoes <see cref="Abandon"/>, after a deletion was refused.</summary>
    Resume,
}

internal sealed record ListCopiesRequest;

internal sealed record CopyList(IReadOnlyList<CopyState> Copies);

/// <summary>The metadata's <c>TopicCopyState</c>, with the name and id of its topic.</summary>
/// <param name="SourceEpoch">In a claim or a cutover: the highest leader epoch of the topic in the source.</param>
/// <param name="Gaps">In a claim: the offsets that the source has skipped, ascending within each partition.</param>
internal sealed record CopyState(
    string Topic, Guid Id, string SourceCluster, Guid SourceTopic, long Owner, bool NeedsKeyCheck = false,
    long? CutoverEnd = null, int SourceEpoch = 0, IReadOnlyList<SourceGap>? Gaps = null);

/// <param name="End">The offset after the gap.</param>
internal sealed record SourceGap(int Partition, long First, long End);

internal sealed record ChangeCopiesRequest(CopyAction Action, IReadOnlyList<CopyState> Copies)
{
    public const int MaxCopies = 100;
}

/// <param name="Refusals">The cause and the remedy, by topic.</param>
internal sealed record CopyRefusals(IReadOnlyDictionary<string, string> Refusals);

[JsonSourceGenerationOptions(
    GenerationMode = JsonSourceGenerationMode.Metadata,
    UseStringEnumConverter = true,
    RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(ListCopiesRequest))]
[JsonSerializable(typeof(CopyList))]
[JsonSerializable(typeof(ChangeCopiesRequest))]
[JsonSerializable(typeof(CopyRefusals))]
internal sealed partial class CopyJson : JsonSerializerContext;
