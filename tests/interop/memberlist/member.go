// SPDX-License-Identifier: MIT
//
// A member on HashiCorp's memberlist, with its default configuration. member.c describes the arguments, the input and the output.
package main

import (
	"bufio"
	"fmt"
	"log"
	"os"
	"strings"
	"sync"

	"github.com/hashicorp/memberlist"
)

type member struct {
	sync.Mutex // each connection has a goroutine
	name       string
	received   int
	queue      memberlist.TransmitLimitedQueue
}

type broadcast []byte

func (broadcast) Invalidates(memberlist.Broadcast) bool { return false }
func (b broadcast) Message() []byte                     { return b }
func (broadcast) Finished()                             {}

func (m *member) GetBroadcasts(overhead, limit int) [][]byte {
	return m.queue.GetBroadcasts(overhead, limit)
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func (m *member) NotifyMsg(message []byte) {
	m.Lock()
	defer m.Unlock()
	m.received++
	check(os.WriteFile(fmt.Sprintf("%s.%d", m.name, m.received), message, 0600))
	fmt.Println("received", m.received)
}

func (*member) NotifyJoin(node *memberlist.Node) { fmt.Println("joined", node.Name) }
func (*member) NotifyLeave(*memberlist.Node)     {}
func (*member) NotifyUpdate(*memberlist.Node)    {}
func (*member) NodeMeta(int) []byte              { return nil }
func (*member) LocalState(bool) []byte           { return nil }
func (*member) MergeRemoteState([]byte, bool)    {}

func find(list *memberlist.Memberlist, name string) *memberlist.Node {
	for _, node := range list.Members() {
		if node.Name == name {
			return node
		}
	}
	log.Fatal(name, " is no member")
	return nil
}

func main() {
	m := &member{name: os.Args[1]}
	config := memberlist.DefaultLANConfig()
	config.Name, config.BindAddr, config.SecretKey = m.name, os.Args[2], []byte(os.Args[3])
	config.Delegate, config.Events = m, m
	list, err := memberlist.Create(config)
	check(err)
	m.queue.NumNodes, m.queue.RetransmitMult = list.NumMembers, 20 // nobody passes its broadcasts on
	fmt.Println("listening")
	_, err = list.Join(os.Args[4:])
	check(err)
	send := map[string]func(*memberlist.Node, []byte) error{"best-effort": list.SendBestEffort, "reliable": list.SendReliable}
	for input := bufio.NewScanner(os.Stdin); input.Scan(); {
		words := strings.Fields(input.Text())
		message, err := os.ReadFile(words[2])
		check(err)
		if words[0] == "broadcast" {
			m.queue.QueueBroadcast(broadcast(message))
		} else {
			check(send[words[0]](find(list, words[1]), message))
		}
	}
}
