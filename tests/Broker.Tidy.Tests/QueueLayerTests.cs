using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Xunit;

namespace Broker.Tidy.Tests;

/// <summary>
/// Only <c>QueueImage</c> derives a queue from what the metadata stores (docs/design/data-safety.md).
/// </summary>
public sealed class QueueLayerTests
{
    private const string Metadata = "Broker.Metadata";

    /// <summary>The members from which a queue's names, kind, state and dead-letter target are derived.</summary>
    private static readonly string[] Stored =
    [
        "QueueDeletions", "FindDeclared", "FindDeclaration", "TransientsNamed", "OrphanedQueues", "IsNative",
        "IsDefaultName", "DeadLetterSuffix", "GroupsByDeadLetterTopic",
    ];

    /// <summary>These are stored too, if they are read from a topic's or a declaration's settings.</summary>
    private static readonly string[] OfSettings =
    [
        "IsQueue", "DeadLetterExchange", "DeadLetterRoutingKey", "ExpiresMs", "MaxLength", "MaxPriority", "IsQuorum",
        "HasSingleActiveConsumer", "ConsumerTimeoutMs",
    ];

    /// <summary>The members that give one source of a rule, which a config may override.</summary>
    private static readonly string[] RuleSources =
        ["MessageTtlMs", "MaxLengthBytes", "DropsHead", "DeadLettersRejected", "MaxDeliveries", "PolicyOf"];

    private static readonly string[] ClosedEnums = ["QueueKind", "QueueState"];

    /// <summary>The projects that run in a broker.</summary>
    private static readonly SourceFile[] Files =
    [
        .. Repository.Sources.Where(file => file.Project is Metadata or "Broker.Server" or "Broker.Amqp"
            or "Broker.HttpApi" or "Broker.Tiering" or "Broker.SchemaRegistry" or "Broker.Testing"),
    ];

    [Fact]
    public void Only_the_metadata_reads_what_a_queue_is_derived_from() => Report.None(
        from file in Files
        where file.Project != Metadata
        from read in MembersRead(file)
        where Stored.Contains($"{read}") || (OfSettings.Contains($"{read}") && IsOfSettings(read))
        select $"{file.At(read)} reads {read}",
        "ask a QueueImage");

    [Fact]
    public void Only_the_queue_model_reads_the_sources_of_a_rule() => Report.None(
        from file in Files
        where file.FolderInRoom != $"{Metadata}/Queues"
        from read in MembersRead(file).Where(name => RuleSources.Contains($"{name}")).Concat(
            from name in file.Unit.DescendantNodes().OfType<IdentifierNameSyntax>()
            where $"{name}" == "RuleResolver"
            where name.Parent is not (MemberAccessExpressionSyntax or QualifiedNameSyntax)
            select name)
        select $"{file.At(read)} reads {read}",
        "use the rules of a QueueImage");

    /// <summary>The compiler then refuses a new member until each such switch has an arm for it.</summary>
    [Fact]
    public void Every_decision_by_kind_or_state_names_all_members() => Report.None(
        from file in Files
        from member in MembersOfClosedEnums(file)
        let test = member.Ancestors().First(each => each is not (BinaryPatternSyntax or ConstantPatternSyntax
            or ParenthesizedPatternSyntax or ParenthesizedExpressionSyntax))
        where test switch
        {
            SwitchExpressionArmSyntax arm => arm.Pattern.Contains(member)
                && ((SwitchExpressionSyntax)arm.Parent!).Arms.Any(each => IsOpen(each.Pattern)),
            BinaryExpressionSyntax binary => binary.OperatorToken.Text != "??",
            _ => test is PatternSyntax or SubpatternSyntax or IsPatternExpressionSyntax or SwitchLabelSyntax,
        }
        select $"{file.At(member)} tests for {member}",
        "use a switch expression without a discard arm, or a trait");

    private static bool IsOpen(PatternSyntax pattern) => pattern.DescendantNodesAndSelf()
        .Any(each => each is DiscardPatternSyntax or VarPatternSyntax or UnaryPatternSyntax or RelationalPatternSyntax);

    private static bool IsOfSettings(SyntaxNode read) => read.Ancestors()
        .TakeWhile(each => each is not (StatementSyntax or MemberDeclarationSyntax or BinaryExpressionSyntax))
        .Any(each => each switch
        {
            MemberAccessExpressionSyntax access => IsSettings(access.Expression),
            ConditionalAccessExpressionSyntax access => IsSettings(access.Expression),
            IsPatternExpressionSyntax test => IsSettings(test.Expression),
            SubpatternSyntax { ExpressionColon: { } name } => IsSettings(name.Expression),
            _ => false,
        });

    private static bool IsSettings(SyntaxNode node) => $"{node}".EndsWith("ettings", StringComparison.Ordinal);

    private static IEnumerable<SyntaxNode> MembersOfClosedEnums(SourceFile file)
    {
        string[] imported =
        [
            .. from directive in file.Unit.Usings
               where directive.StaticKeyword.Text != ""
               from type in Files.SelectMany(each => each.TopLevelTypes).OfType<EnumDeclarationSyntax>()
               where ClosedEnums.Contains(type.Identifier.Text)
               where $"{directive.Name}" == $"{Metadata}.{type.Identifier}"
               from member in type.Members
               select member.Identifier.Text,
        ];
        return file.Unit.DescendantNodes().Where(node => node switch
        {
            MemberAccessExpressionSyntax access => ClosedEnums.Contains($"{access.Expression}"),
            QualifiedNameSyntax name => ClosedEnums.Contains($"{name.Left}"),
            IdentifierNameSyntax { Parent: not MemberAccessExpressionSyntax } name => imported.Contains($"{name}"),
            _ => false,
        });
    }

    /// <summary>In expressions and patterns.</summary>
    private static IEnumerable<IdentifierNameSyntax> MembersRead(SourceFile file) =>
        file.Unit.DescendantNodes().OfType<IdentifierNameSyntax>().Where(name => name.Parent switch
        {
            MemberAccessExpressionSyntax access => access.Name == name && $"{access.Expression}" != "PolicyPlanner",
            MemberBindingExpressionSyntax or NameColonSyntax { Parent: SubpatternSyntax } => true,
            _ => false,
        });
}
