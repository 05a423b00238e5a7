using Microsoft.CodeAnalysis.CSharp.Syntax;
using Xunit;

namespace Broker.Tidy.Tests;

/// <summary>A queue's rules are resolved in one place, and their changes are reviewed in one (decision 0142).</summary>
public sealed class RuleSourceTests
{
    /// <summary>What gives one source of a rule, and the only files that may read it besides the resolver.</summary>
    private static readonly (string[] Members, string[] Readers)[] Sources =
    [
        // A repeated declaration is compared with the arguments, and a restore decides what it copies.
        (
            ["MessageTtlMs", "MaxLengthBytes", "DropsHead", "DeadLettersRejected", "MaxDeliveries", "PolicyOf"],
            ["QueueArguments", "QueueDeclaration", "DeclarationRules", "RestoredDeclarations"]
        ),

        // A partition refuses a write by its topic's config, which is the resolved limit and discards nothing.
        (
            ["MaxBacklogRecords", "UnusedExpiryMs"],
            ["QueueConfigs", "Partition", "BatchCheck", "PartitionWriter", "SharePartition", "ShareReplicas"]
        ),

        // These describe configs as Kafka's tools expect them, or set the missing ones.
        (["GroupDefaults"], ["GroupConfigEntries", "QueueCreator"]),
    ];

    private static readonly SourceFile[] Files =
    [
        .. Repository.Sources.Where(file =>
            file.Project is "Broker.Metadata" or "Broker.Server" or "Broker.Amqp" or "Broker.Tiering"),
    ];

    [Fact]
    public void Only_the_resolver_reads_the_sources_of_a_rule() => Report.None(
        from file in Files
        where file.Stem != "RuleResolver"
        from read in MembersRead(file)
        from source in Sources
        where source.Members.Contains(read.Identifier.ValueText) && !source.Readers.Contains(file.Stem)
        select $"{file.At(read)} reads {read}",
        "use the QueueRules of a RuleResolver");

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

    /// <summary>In expressions and patterns, but not the constants that name configs.</summary>
    private static IEnumerable<IdentifierNameSyntax> MembersRead(SourceFile file) =>
        file.Unit.DescendantNodes().OfType<IdentifierNameSyntax>().Where(name => name.Parent switch
        {
            MemberAccessExpressionSyntax access when access.Name == name => $"{access}" == "QueueConfigs.GroupDefaults"
                || $"{access.Expression}" is not ("QueueConfigs" or "PolicyPlanner"),
            MemberBindingExpressionSyntax or NameColonSyntax { Parent: SubpatternSyntax } => true,
            _ => false,
        });
}
