namespace BrokerApp._1.Worker;

public static class TopicNames
{
    public const string Orders = "orders";
    public const string Invoices = "invoices";
    public const string DeadLetters = "orders-dead";
}
