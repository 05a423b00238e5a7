namespace Broker.Metadata;

/// <summary>Why a topic is created, where that changes how limits apply.</summary>
internal enum TopicPurpose
{
    Ordinary,

    /// <summary>It may use the part of a budget's reserve that other new topics cannot.</summary>
    Restore,

    /// <summary>The broker creates it for pending dead letters, which a partition limit must not stall.</summary>
    PendingDeadLetters,
}
