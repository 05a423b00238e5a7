using Microsoft.CodeAnalysis.CSharp.Syntax;
using Xunit;

namespace Broker.Tidy.Tests;

/// <summary>The changes of a queue's rules are reviewed in one place (docs/design/data-safety.md).</summary>
public sealed class RuleSourceTests
{
    private static readonly SourceFile[] Files =
    [
        .. Repository.Sources.Where(file =>
            file.Project is "Broker.Metadata" or "Broker.Server" or "Broker.Amqp" or "Broker.Tiering"),
    ];

    /// <summary>A setting's default and Apache Kafka have no metadata image, so they compare single configs.</summary>
    [Fact]
    public void Only_the_review_compares_rules() => Report.None(
        from file in Repository.Sources
        where file.IsInSource && file.FolderInRoom != "Broker.Metadata/Protection"
        from access in file.Unit.DescendantNodes().OfType<MemberAccessExpressionSyntax>()
        where $"{access}" == "DataLoss.Between"
            || ($"{access}" == "DataLoss.OfConfig" && file.Stem is not ("DiscardRule" or "KafkaReview"))
        select file.At(access),
        "use a MetadataReview");

    [Fact]
    public void Only_the_decision_queue_proposes_records_that_can_discard() => Assert.Equal(
        ["DecisionQueue", "StoreOwnership"],
        from file in Files
        where file.Lines.Any(line => line.Contains("log.ProposeAsync(", StringComparison.Ordinal))
        orderby file.Stem
        select file.Stem);
}
