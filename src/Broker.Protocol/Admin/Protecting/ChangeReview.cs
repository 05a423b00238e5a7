using System.Text.Json.Serialization;

namespace Broker.Protocol.Admin.Protecting;

/// <summary>The consequences of a <see cref="ProposedChange"/>. It does not say whether the change is valid.</summary>
/// <param name="Discards">Empty if it discards no data.</param>
/// <param name="Warnings">Such as the groups that read a topic, or an overlap with another team.</param>
/// <param name="Refusal">The error that the change would get because of a protection, or null.</param>
/// <param name="InUse">For a queue's deletion: its consumers on any protocol, or null without any.</param>
/// <param name="Owner">For a topic's deletion: the application or tool that generated it, or null.</param>
public sealed record ChangeReview(
    IReadOnlyList<DiscardedData> Discards, IReadOnlyList<string> Warnings, string? Refusal = null,
    string? InUse = null, string? Owner = null)
{
    /// <summary>For a deletion: whether the topic is that of a queue. Null from a broker of 1.4.0.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public bool? IsQueue { get; init; }

    /// <summary>With <see cref="ProposedChange.ChecksContents"/>: the error of a deletion without force.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? NeedsForce { get; init; }
}
