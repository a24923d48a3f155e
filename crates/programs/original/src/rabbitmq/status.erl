%% Evaluated inside each node once it has started. Reports the node's own view, which status.rs reads. Only local
%% processes are queried, so that a partition delays nothing and the nodes exchange no extra messages.
%%
%% In real time the report replaces the file $ODRADEK_STATUS. Without that variable, each change is printed.

Id = fun(Node) -> lists:last(string:split(atom_to_list(Node), "-", trailing)) end.

Encode = fun(Name) ->
    [if B > 32, B < 127, B =/= $%, B =/= $/ -> B; true -> io_lib:format("%~2.16.0B", [B]) end || <<B>> <= Name]
end.

%% The line of a Raft member, and the result of Query on its state.
Member = fun(Name, Server, Query) ->
    {ok, {{Applied, Term}, Result}, _} = ra:local_query({Server, node()}, Query, 500),
    %% The role is read last, or a leader that has just stepped down would be reported with its successor's term.
    Role = ets:lookup_element(ra_state, Server, 2),
    {Role, io_lib:format("member ~s ~s ~b ~b~n", [Name, Role, Term, Applied]), Result}
end.

Leader = fun(Name, Depth) -> io_lib:format("leader ~s ~b~n", [Name, Depth]) end.

%% A process that does not respond in time keeps its previous lines, and one that is gone has none.
Poll = fun(Key, Lines) ->
    try put(Key, Lines())
    catch
        error:{badmatch, {timeout, _}} -> ok;
        exit:{timeout, _} -> ok;
        _:_ -> put(Key, [])
    end,
    case get(Key) of undefined -> []; Latest -> Latest end
end.

%% A debug function of `sys`, which counts a queue's inputs except for queries and the timers that a query starts.
CountInput = fun
    (Counter, {in, {'$gen_call', _, {info, _}}}, _) -> Counter;
    (Counter, {in, T}, _) when T =:= emit_stats; T =:= update_rates; T =:= update_ram_duration -> Counter;
    (Counter, {in, _}, _) -> counters:add(Counter, 1, 1), Counter;
    (Counter, _, _) -> Counter
end.

%% A classic queue writes unconfirmed messages only when it is idle, so it is queried only after another input.
ClassicDepth = fun(Pid) ->
    true = is_process_alive(Pid),
    get(Pid) =/= undefined orelse put(Pid, {counters:new(1, []), never, 0}),
    {Counter, QueriedAt, LastDepth} = get(Pid),
    QueriedAt =/= never orelse sys:install(Pid, {odradek, CountInput, Counter}, 500),
    case counters:get(Counter, 1) of
        QueriedAt -> LastDepth;
        Inputs ->
            {ok, [{messages, Depth}]} = gen_server2:call(Pid, {info, [messages]}, 500),
            put(Pid, {Counter, Inputs, Depth}),
            Depth
    end
end.

{ok, DefaultHost} = application:get_env(rabbit, default_vhost).

Queue = fun(Q) ->
    Name = case amqqueue:get_name(Q) of
        {resource, DefaultHost, queue, Own} -> Encode(Own);
        {resource, Host, queue, Own} -> Encode(<<Host/binary, "/", Own/binary>>)
    end,
    Declared = fun(Nodes, Type) ->
        Ids = lists:join(",", lists:map(Id, lists:sort(Nodes))),
        io_lib:format("queue ~s ~s ~s ~s~n", [Name, Ids, Type, amqqueue:is_durable(Q)])
    end,
    case {amqqueue:get_type(Q), amqqueue:get_pid(Q)} of
        {rabbit_quorum_queue, {Server, _}} ->
            #{nodes := Members} = amqqueue:get_type_state(Q),
            [Declared(Members, quorum), Poll(Name, fun() ->
                {Role, Line, Depth} = Member(Name, Server, fun rabbit_fifo:query_messages_total/1),
                [Line | [Leader(Name, Depth) || Role =:= leader]]
            end)];
        {rabbit_classic_queue, Pid} when node(Pid) =:= node() ->
            [Declared([node()], classic), Poll(Name, fun() -> Leader(Name, ClassicDepth(Pid)) end)];
        {rabbit_classic_queue, Pid} when is_pid(Pid) -> Declared([node(Pid)], classic);
        _ -> []
    end
end.

HasKhepriModule = code:which(rabbit_khepri) =/= non_existing.

%% The table of queues ends with the store's process, as on a full disk. The queues still exist then, so the last list
%% holds.
KhepriQueues = fun() ->
    Table = ets:whereis(rabbit_khepri_queue),
    Queues = rabbit_db_queue:get_all(),
    Role = (catch ets:lookup_element(ra_state, rabbitmq_metadata, 2)),
    IsCurrent = Table =/= undefined andalso Table =:= ets:whereis(rabbit_khepri_queue) andalso
        is_atom(Role) andalso Role =/= recover andalso Role =/= recovered,
    case {IsCurrent, get(queues)} of
        {false, Last} when Last =/= undefined -> Last;
        _ -> put(queues, Queues), Queues
    end
end.

%% Mnesia keeps a durable queue whose node is down only in the second table.
Metadata = fun() ->
    case HasKhepriModule andalso rabbit_khepri:is_enabled() of
        true ->
            Store = Poll(metadata, fun() -> element(2, Member("/", rabbitmq_metadata, fun erlang:is_map/1)) end),
            {Store, nodes(), KhepriQueues()};
        false ->
            Records = ets:tab2list(rabbit_queue) ++ ets:tab2list(rabbit_durable_queue),
            Unique = lists:ukeysort(1, [{amqqueue:get_name(Q), Q} || Q <- Records]),
            {[], mnesia:system_info(running_db_nodes) -- [node()], [Q || {_, Q} <- Unique]}
    end
end.

View = fun() ->
    true = rabbit:is_running(),
    {Store, Peers, Queues} = Metadata(),
    Alarms = Poll(alarms, fun() ->
        All = gen_event:call(rabbit_alarm, rabbit_alarm, get_alarms, 500),
        [io_lib:format("alarm ~s~n", [Resource]) || {{resource_limit, Resource, Node}, _} <- All, Node =:= node()]
    end),
    Lines = [[["peer ", Id(Peer), "\n"] || Peer <- lists:sort(Peers)], Alarms, Store, lists:map(Queue, Queues)],
    %% The tables go away during a shutdown.
    true = rabbit:is_running(),
    Lines
end.

Status = fun() ->
    Lines = try View() catch Class:Reason ->
        case {rabbit:is_running(), whereis(rabbit_outside_app_process)} of
            {true, _} -> throw({Class, Reason});
            {false, undefined} -> "stopped other\n";
            {false, _} -> "stopped minority\n"
        end
    end,
    iolist_to_binary([io_lib:format("process ~s~nnodes ~b~n", [os:getpid(), length(nodes()) + 1]), Lines])
end.

{Interval, Report} = case os:getenv("ODRADEK_STATUS") of
    false ->
        {100, fun(Text) ->
            Lines = binary:split(Text, <<"\n">>, [global]),
            put(printed, Text) =:= Text orelse io:put_chars(user, [["odradek-status ", L, "\n"] || L <- Lines])
        end};
    File ->
        {200, fun(Text) ->
            ok = file:write_file(File ++ ".new", Text, [raw]),
            ok = file:rename(File ++ ".new", File)
        end}
end.

spawn(fun Loop() ->
    try Report(Status())
    catch Class:Reason -> io:format(standard_error, "odradek: no status: ~0p~n", [{Class, Reason}])
    end,
    timer:sleep(Interval),
    Loop()
end).
