using LogBroker.Client;

namespace LogBroker.WebConsole;

/// <summary>Plans and runs <c>queue create</c>, <c>alter</c> and <c>delete</c>. A plan fails if the user lacks the permission.</summary>
internal static class QueueChangesApi
{
    public static Task<object> PlanCreationAsync(ApiCall call) => CreateAsync(call, validateOnly: true);

    public static Task<object> CreateAsync(ApiCall call) => CreateAsync(call, validateOnly: false);

    public static async Task<object> PlanChangeAsync(ApiCall call)
    {
        QueueUpdate update = await call.Exchange.ReadAsync<QueueUpdate>();
        return await QueueChangePlan.OfAsync(call.Client, call.Required("queue"), update, call.Cancellation);
    }

    /// <summary>Takes the update of a plan.</summary>
    public static async Task<object> ChangeAsync(ApiCall call)
    {
        QueueUpdate update = await call.Exchange.ReadAsync<QueueUpdate>();
        return await call.Client.Queues.UpdateAsync(call.Required("queue"), update, validateOnly: false, call.Cancellation);
    }

    public static async Task<object> PlanDeletionAsync(ApiCall call)
    {
        string name = call.Required("queue");
        string contents = await DeletionPlan.OfQueueAsync(call.Client, name, call.Cancellation);
        return new { Contents = contents, Queue = await call.Client.Queues.GetAsync(name, call.Cancellation) };
    }

    public static async Task<object> DeleteAsync(ApiCall call)
    {
        await call.Client.Queues.DeleteAsync(call.Required("queue"), validateOnly: false, call.Cancellation);
        return new { };
    }

    private static async Task<object> CreateAsync(ApiCall call, bool validateOnly)
    {
        QueueCreation creation = await call.Exchange.ReadAsync<QueueCreation>();
        CreatedQueue created = await creation.RunAsync(call.Client, validateOnly, call.Cancellation);
        return new
        {
            NewTopics = created.NewTopics.Select(topic => new { topic.Name, Partitions = topic.Partitions.Count }),
            created.Warnings,
        };
    }
}
