namespace Broker.Replication;

internal enum ProposalStepKind : byte
{
    Done,
    Append,
    WaitFor,
}
