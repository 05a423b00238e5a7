using Xunit;

namespace Broker.Model.Tests;

public sealed class UntypedErrorsTests
{
    private const string Full = "is full. Run `broker queue redrive`, delete the records that you have handled with "
        + "`broker topic delete-records`, or raise its broker.backlog.max.bytes.";

    /// <summary>The texts are those of release 1.4.0, and the last one is Apache Kafka's.</summary>
    [Theory]
    [InlineData("Protected", null, "'orders' is protected, so it cannot be deleted. If you intend that, first run "
        + "`broker protection remove orders`.")]
    [InlineData("LengthLimit", null, "the queue is full: this partition would exceed broker.backlog.max.records (5); "
        + "retry after workers have taken jobs, or raise the limit")]
    [InlineData("BacklogFull", null, Full)]
    [InlineData("BacklogFull", "jobs.dlq", $"Dead-letter topic 'jobs.dlq' {Full}")]
    [InlineData("BacklogFull", "a.dlq", $"Offset 7 is in a loop of dead letters. Dead-letter topic 'a.dlq' {Full}")]
    [InlineData("CopiedDirectory", null, "another process of broker 2 is connected with a copy of the same data "
        + "directory (broker 2); stop one of them")]
    [InlineData("Promoting", null, "it is being promoted")]
    [InlineData("RenewalDisabled", null, "The group has share.renew.acknowledge.enable=false.")]
    [InlineData("RenewalDisabled", null, "Renewing acquisition locks is not enabled for the group.")]
    public void A_known_text_gives_its_cause(string reason, string? subject, string text) =>
        Assert.Equal(new(Enum.Parse<RefusalReason>(reason), subject), UntypedErrors.CauseOf(text));

    [Theory]
    [InlineData(null)]
    [InlineData("Topic 'broker.backlog.max.records' is being copied.")]
    [InlineData("Dead-letter topic 'jobs.dlq' does not exist. Create it, or change the group's config.")]
    [InlineData("Topic config 'retention.ms' is '`broker protection remove x`'; it must be a number.")]
    [InlineData("Member 'enable' does not hold offset 3.")]
    public void Any_other_text_gives_none(string? text) => Assert.Null(UntypedErrors.CauseOf(text));

    [Fact]
    public void The_reasons_keep_their_numbers() => Assert.Equal(
        "InvalidTopicName TopicAlreadyExists UnknownTopic UnknownTopicId InvalidPartitions InvalidReplicationFactor "
        + "InvalidReplicaAssignment InvalidConfig InternalTopic InvalidRequest NoReassignmentInProgress "
        + "DuplicateBroker WrongCluster UnsupportedLevel LevelTooOld StaleBroker InvalidLevel NoRoom UnknownBroker "
        + "BudgetFull TeamLimit Protected NotEmpty InUse LengthLimit BacklogFull RenewalDisabled CopiedDirectory "
        + "Starting Promoting NeedsRescue",
        string.Join(' ', Enumerable.Range(0, 31).Select(number => (RefusalReason)number)));
}
